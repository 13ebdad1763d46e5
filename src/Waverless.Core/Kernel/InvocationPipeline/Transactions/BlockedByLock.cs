using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Transactions;

/// <summary>An invocation that waits for a lock.</summary>
internal sealed class BlockedByLock(
    IStrand waiter,
    WaitCancellation bound,
    LockHolder holder,
    LockLeases locks
) : BlockedInvocation(waiter, bound)
{
    public override bool CanGiveWay => true;

    public override bool IsGranted => holder.Granted.IsCompletedSuccessfully;

    private string? HeldBy => locks.HeldBy(holder.Name) ?? holder.HeldBy;

    public override IStrand? FindBlocker(BlockedSet blocked) =>
        locks.FindBlocker(holder, blocked.Contains);

    /// <summary>Returns the reason for which the wait has ended without the lock.</summary>
    /// <exception cref="OperationCanceledException">The waiter has cancelled the wait.</exception>
    public InvocationRefusedException Refusal(CancellationToken ct)
    {
        if (Deadlock is { } deadlock)
        {
            return new(InvocationStatus.Deadlock, deadlock);
        }

        ct.ThrowIfCancellationRequested();
        return new(
            InvocationStatus.TimedOut,
            $"The lock on '{holder.Name.Key}' was not available before the deadline"
                + (HeldBy is { } who ? $": '{who}' holds it." : ".")
        );
    }

    public override string Describe() =>
        $"'{Waiter.Address}' waits for the lock on '{holder.Name.Key}'"
        + (HeldBy is { } who ? $", which '{who}' holds" : "");
}
