namespace Waverless.Cluster.Leases;

/// <summary>
/// A lease that allows this node to serve reads from its local copies of partitions. Other nodes take
/// over the partitions only after the lease has expired. Thread-safe.
/// </summary>
/// <param name="clock">A monotonic clock that also advances while the machine is suspended.</param>
internal sealed class NodeLease(Func<TimeSpan> clock)
{
    /// <summary>Duration of the lease, measured from the time at which its renewal was sent.</summary>
    public static readonly TimeSpan Validity = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Time without a lease renewal after which a node is removed from the cluster. The other nodes
    /// measure this time from the moment at which they saw the last renewal. The time is longer than
    /// <see cref="Validity"/>, so the lease always expires before the removal.
    /// </summary>
    public static readonly TimeSpan LossDelay = TimeSpan.FromSeconds(6);

    private long _validUntil;

    public TimeSpan Now => clock();

    /// <summary>Whether the node may serve reads.</summary>
    public bool IsValid => clock().Ticks < Volatile.Read(ref _validUntil);

    /// <summary>Extends the lease after a successful renewal.</summary>
    /// <param name="sent">Time at which the renewal was sent.</param>
    public void Extend(TimeSpan sent) => Volatile.Write(ref _validUntil, (sent + Validity).Ticks);
}
