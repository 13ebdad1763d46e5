using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Compatibility;

/// <summary>Without <see cref="Behaviors.StrictCancellation"/>, a workflow's call always runs.</summary>
internal sealed class IrrevocableCalls(IOutcomeOwner calls) : IOutcomeOwner
{
    public bool WatchesAttempts => false;

    public static IOutcomeOwner Adapt(IOutcomeOwner calls, Behaviors behaviors) =>
        behaviors.StrictCancellation ? calls : new IrrevocableCalls(calls);

    public bool Owns(PendingEvent pending) => calls.Owns(pending);

    public string? NameOf(PendingEvent pending) => null;

    public ValueTask<Commit?> FindEndAsync(FunctionLane lane, PendingEvent pending) => default;

    public ValueTask<InvocationResult?> StartAsync(
        FunctionLane lane,
        PendingEvent pending,
        FunctionAddress function
    ) => default;

    public void Retry(in EventChange change, EventRecord record, long dueMs) =>
        calls.Retry(change, record, dueMs);

    public void Bury(in EventChange change, DeadLetter letter) => calls.Bury(change, letter);

    public InvocationResult? Complete(
        in EventChange change,
        FunctionAddress function,
        in InvocationResult result
    ) => calls.Complete(change, function, result);
}
