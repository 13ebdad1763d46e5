namespace Waverless.Kv;

/// <summary>
/// Protects blobs from garbage collection while other nodes are writing them to this node's
/// partitions. Each chunk that is written renews the blob's lease. Thread-safe.
/// </summary>
/// <remarks>
/// Leases are kept only in memory. After a restart or a partition takeover, every unreferenced blob
/// therefore gets a new lease.
/// </remarks>
internal sealed class BlobLeases : IDisposable
{
    /// <summary>Minimum duration of a lease after the last chunk was written.</summary>
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Maximum number of leases. This limit bounds memory use. A blob that gets no lease can be
    /// deleted before it is complete.
    /// </summary>
    public const int BlobsMax = 100_000;

    private readonly TimeProvider _time;
    private readonly Action<PartitionId> _ended;
    private readonly Dictionary<KvKey, (PartitionId Partition, long Since)> _leases = [];
    private readonly Lock _gate = new();
    private readonly ITimer _timer;
    private bool _isArmed;

    /// <summary>Creates an empty set of leases.</summary>
    /// <param name="time">Clock that measures the leases.</param>
    /// <param name="ended">Called for each partition in which leases have expired.</param>
    public BlobLeases(TimeProvider time, Action<PartitionId> ended)
    {
        (_time, _ended) = (time, ended);
        _timer = time.CreateTimer(
            static state => ((BlobLeases)state!).EndExpired(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
    }

    /// <summary>Returns whether a blob has a lease.</summary>
    public bool HasLease(KvKey blob)
    {
        lock (_gate)
        {
            return _leases.ContainsKey(blob);
        }
    }

    /// <summary>
    /// Grants a blob a lease or renews its lease. Returns false if there are too many leases.
    /// </summary>
    public bool Renew(PartitionId partition, KvKey blob)
    {
        lock (_gate)
        {
            if (_leases.Count >= BlobsMax && !_leases.ContainsKey(blob))
            {
                return false;
            }

            _leases[blob] = (partition, _time.GetTimestamp());
            Arm();
            return true;
        }
    }

    /// <summary>Ends the lease of a blob that is no longer being written.</summary>
    public void End(KvKey blob)
    {
        lock (_gate)
        {
            _leases.Remove(blob);
        }
    }

    public void Dispose() => _timer.Dispose();

    private void EndExpired()
    {
        HashSet<PartitionId> ended = [];
        lock (_gate)
        {
            _isArmed = false;
            foreach (var (blob, lease) in _leases)
            {
                if (_time.GetElapsedTime(lease.Since) >= LeaseDuration)
                {
                    _leases.Remove(blob);
                    ended.Add(lease.Partition);
                }
            }

            Arm();
        }

        foreach (var partition in ended.OrderBy(p => p.App, StringComparer.Ordinal))
        {
            _ended(partition);
        }
    }

    private void Arm()
    {
        if (!_isArmed && _leases.Count > 0)
        {
            _isArmed = true;
            _timer.Change(LeaseDuration, Timeout.InfiniteTimeSpan);
        }
    }
}
