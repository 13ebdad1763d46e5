using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Transactions;

namespace Waverless.Invocations;

/// <summary>The services of a node that all its runs share.</summary>
internal sealed class RunServices
{
    public required CommitPipeline Commits { get; init; }

    public required Contention Contention { get; init; }

    public required InvocationListeners Listeners { get; init; }

    public required ThreadWaiter Waiter { get; init; }
}
