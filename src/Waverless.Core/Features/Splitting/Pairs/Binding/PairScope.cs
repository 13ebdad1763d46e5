using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.Splitting.Pairs;

/// <summary>The node's services for one run of a .NET function that splits or gathers.</summary>
/// <param name="Scratch">Takes the groups that exceed the memory.</param>
/// <param name="Ended">Cancelled when the function has ended, or was abandoned.</param>
internal sealed record PairScope(IScratchFiles Scratch, CancellationToken Ended)
{
    public static PairScope Of(FunctionContext context) =>
        (context.Host as InvocationHost)?.Run.Find<PairScope>()
        ?? throw CallGate.Ended(context.Address);
}
