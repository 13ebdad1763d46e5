using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Transactions;

/// <summary>A run that waits while another has the commit right of its partition.</summary>
internal sealed class BlockedByCommitRight(CommitRights.Waiter waiter, CommitRights rights)
    : BlockedInvocation(waiter.Call, null)
{
    public override bool IsRevocable => true;

    public override bool IsGranted => waiter.Task.IsCompleted;

    public override IStrand? FindBlocker(BlockedSet blocked) =>
        rights.FindHolder(waiter)?.Call is { } holder && blocked.Contains(holder) ? holder : null;

    public override string Describe() =>
        $"'{Waiter.Address}' waits to commit in {waiter.Partition}";

    // The wait stays in the graph, because the next holder can block it again.
    public override void End(string deadlock, Remedy remedy) =>
        rights.FindHolder(waiter)?.Right!.Dispose();
}
