using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Locks and holds that a run takes in advance, because an earlier run got them too late.</summary>
internal sealed class FirstClaims
{
    /// <summary>Locks in the function's partition, in the order of their requests.</summary>
    public (KvKey Key, LockMode Mode)[] Locks { get; set; } = [];

    /// <summary>Hot keys and ranges, in the order of their requests.</summary>
    public (KvKey From, KvKey? To)[] Holds { get; set; } = [];

    /// <summary>
    /// Whether the claims are taken before the function starts, because an earlier run held rows that their
    /// holder needed. Otherwise, the locks are taken before the first read, if they come in time.
    /// </summary>
    public bool PrecedeStart { get; set; }

    /// <summary>Time for which a run waits for the locks before its first read.</summary>
    public TimeSpan Patience { get; private set; } = TimeSpan.FromSeconds(1);

    /// <summary>Records the locks of a run that has waited for one of them after a read.</summary>
    public void Remember((KvKey, LockMode)[] locks, TimeSpan waited) =>
        (Locks, Patience) = (locks, Patience + (2 * waited));
}
