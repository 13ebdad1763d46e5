using Waverless.Apps;
using Waverless.Locks;

namespace Waverless.Invocations;

/// <summary>
/// A call that is waiting because the called function has reached its concurrency limit.
/// </summary>
/// <param name="waiter">
/// The waiting invocation. For a remote invocation, pass its nearest caller on this node.
/// </param>
/// <param name="caller">Function that makes the call.</param>
/// <param name="bound">Cancellation source that can end the wait.</param>
/// <param name="function">Function that is called.</param>
/// <param name="entering">Completes when the call is admitted.</param>
internal sealed class BlockedByGate(
    IStrand waiter,
    FunctionAddress caller,
    WaitCancellation bound,
    DeployedFunction function,
    Task entering
) : BlockedInvocation(waiter, bound)
{
    public override bool IsGranted => entering.IsCompletedSuccessfully;

    public override IStrand? FindBlocker(BlockedSet blocked)
    {
        var places = blocked.HoldersOf(function.Gate);
        return places.Count >= function.Gate.Concurrency ? places[0] : null;
    }

    public override string Describe() =>
        $"'{caller}' waits to call '{function.Address}', which has a concurrency of "
        + $"{function.Gate.Concurrency}";
}
