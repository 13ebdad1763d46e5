using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>
/// The locks and turns that a run takes before its first read, or before its start if it uses SQL. An earlier
/// run has waited for them after a read, or while it held rows that their holder needed.
/// </summary>
internal sealed class FirstClaims
{
    /// <summary>Locks in the function's partition, in the order of their requests.</summary>
    public (KvKey Key, LockMode Mode)[] Locks { get; set; } = [];

    /// <summary>Hot keys and ranges, in the order of their requests.</summary>
    public (KvKey From, KvKey? To)[] Turns { get; set; } = [];
}
