using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>
/// A wait of an invocation for a resource that others hold. Each kind of resource has a subclass, which
/// provides its edges to the graph of waits.
/// </summary>
/// <param name="waiter">The blocked strand. Its callers are blocked too.</param>
/// <param name="bound">Cancellation source that can end the wait. Null if the subclass ends it.</param>
internal abstract class BlockedInvocation(IStrand waiter, WaitCancellation? bound) : IWaitReason
{
    public IStrand Strand => waiter;

    public Invocation Waiter => waiter.Call;

    /// <summary>Position in the deadlock detector's list. Null if the wait has ended.</summary>
    public LinkedListNode<BlockedInvocation>? Node { get; set; }

    /// <summary>Number of deadlock checks since the invocation began to wait.</summary>
    public int Checks { get; set; }

    /// <summary>
    /// Description of the deadlock that caused the detector to end the wait. Null if there was
    /// none.
    /// </summary>
    public string? Deadlock { get; private set; }

    /// <summary>Null unless the detector has ended the wait.</summary>
    public Remedy? EndedBy { get; private set; }

    /// <summary>Whether the deadlock counts as a conflict instead of a failure.</summary>
    public bool RunsAgain => EndedBy is Remedy.RunAgain or Remedy.ClaimFirst;

    /// <summary>Whether <see cref="End"/> can make the function run again.</summary>
    public virtual bool CanGiveWay => false;

    /// <summary>Whether the wait ends when the blocker rolls its external transaction back.</summary>
    public virtual bool IsExternal => false;

    /// <summary>Whether the wait only prevents conflicts, so that it can end at any time.</summary>
    public virtual bool IsRevocable => false;

    /// <summary>The wait as other nodes see it. Null unless it is for an external lock.</summary>
    public virtual LockWait? Published => null;

    /// <summary>Whether the wait has lasted for so long that health shows it.</summary>
    public virtual bool IsStalled =>
        Checks >= DeadlockDetector.ChecksPerStall && Waiter.HasExternalTransaction;

    /// <summary>Whether the invocation has received the lock or was admitted.</summary>
    public abstract bool IsGranted { get; }

    /// <summary>
    /// Returns a blocked strand that this wait depends on. Null if the other strands can end the wait.
    /// </summary>
    public abstract IStrand? FindBlocker(BlockedSet blocked);

    /// <inheritdoc/>
    public abstract string Describe();

    /// <summary>Ends the wait because of a deadlock.</summary>
    public virtual void End(string deadlock, Remedy remedy)
    {
        (EndedBy, Deadlock) = (remedy, deadlock);
        (waiter as NestedStrand)?.HasGivenWay |= RunsAgain;
        bound?.Cancel();
    }
}
