using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Transactions;

/// <summary>A run that waits in the queue of a hot key.</summary>
internal sealed class BlockedByKey(KeyHold hold, KeyQueues queues)
    : BlockedInvocation(hold.Run.Strand, null)
{
    public override bool IsRevocable => true;

    // A run that waits to write has already ended.
    public override bool CanGiveWay => hold.Mode != HoldMode.Write;

    public override bool IsGranted => hold.Task.IsCompleted;

    public override IStrand? FindBlocker(BlockedSet blocked) => queues.FindBlocker(hold, blocked);

    public override string Describe() => $"'{Waiter.Address}' waits for a contended key";

    public override void End(string deadlock, Remedy remedy)
    {
        base.End(deadlock, remedy);
        queues.EndWait(hold);
    }
}
