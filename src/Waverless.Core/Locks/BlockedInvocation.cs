using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>
/// An invocation that is blocked by other invocations. It is waiting for a lock, a connection, or a free
/// slot in a function that it calls.
/// </summary>
/// <param name="waiter">The blocked invocation. Its callers are blocked too.</param>
/// <param name="bound">Cancellation source that can end the wait. Null if the subclass ends it.</param>
internal abstract class BlockedInvocation(Invocation waiter, WaitCancellation? bound) : IWaitReason
{
    public Invocation Waiter => waiter;

    /// <summary>Position in the deadlock detector's list. Null if the wait has ended.</summary>
    public LinkedListNode<BlockedInvocation>? Node { get; set; }

    /// <summary>Number of deadlock checks since the invocation began to wait.</summary>
    public int Checks { get; set; }

    /// <summary>
    /// Description of the deadlock that caused the detector to end the wait. Null if there was
    /// none.
    /// </summary>
    public string? Deadlock { get; private set; }

    /// <summary>Whether the deadlock counts as a conflict instead of a failure.</summary>
    public bool RunsAgain { get; private set; }

    /// <summary>Whether <see cref="End"/> can make the function run again.</summary>
    public virtual bool CanGiveWay => false;

    /// <summary>Whether the wait ends when the blocker rolls its database transaction back.</summary>
    public virtual bool IsForTransaction => false;

    /// <summary>The wait as other nodes see it. Null unless it is for a lock in the database.</summary>
    public virtual LockWait? InDatabase => null;

    /// <summary>Whether a function that uses SQL has waited for so long that health shows it.</summary>
    public virtual bool IsStalled =>
        Checks >= DeadlockDetector.ChecksPerStall && waiter.HasExternalTransaction;

    /// <summary>Whether the invocation has received the lock or was admitted.</summary>
    public abstract bool IsGranted { get; }

    /// <summary>
    /// Returns one of the blocked invocations that this invocation waits for, or null if there is
    /// none.
    /// </summary>
    public abstract Invocation? FindBlocker(BlockedSet blocked);

    /// <inheritdoc/>
    public abstract string Describe();

    /// <summary>Ends the wait because of a deadlock.</summary>
    public virtual void End(string deadlock, bool runsAgain)
    {
        (RunsAgain, Deadlock) = (runsAgain, deadlock);
        bound?.Cancel();
    }
}
