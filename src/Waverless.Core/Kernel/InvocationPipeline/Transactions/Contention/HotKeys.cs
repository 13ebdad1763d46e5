using System.Collections.Concurrent;
using Waverless.Kv;

namespace Waverless.Transactions;

/// <summary>Remembers the keys and ranges of a node that have had conflicts. Thread-safe.</summary>
/// <remarks>Lookups take no lock, so that runs that use other keys do not contend.</remarks>
internal sealed class HotKeys
{
    private static readonly TimeSpan CoolingInterval = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<long, HotKey> _all = [];
    private readonly TimeProvider _clock;
    private volatile ConcurrentDictionary<(PartitionId, KvKey), HotKey>? _keys;
    private volatile HotKey[] _ranges = [];
    private volatile int _count;
    private long _lastNumber;
    private long _sweptAt;

    public HotKeys(TimeProvider clock)
    {
        _clock = clock;
        Queues = new KeyQueues(_lock, clock);
    }

    public KeyQueues Queues { get; }

    /// <summary>Number of hot keys and ranges, including those that the next sweep removes.</summary>
    public int Count => _count;

    public HotKey[] Ranges => _ranges;

    /// <summary>Returns the entry of a key, or a hot range that overlaps a range. Null for none.</summary>
    public HotKey? Find(PartitionId partition, KeyScope scope)
    {
        if (scope.To is null)
        {
            return _keys?.GetValueOrDefault((partition, scope.From));
        }

        foreach (var range in _ranges)
        {
            if (range.Partition == partition && range.Scope.Overlaps(scope))
            {
                return range;
            }
        }

        return null;
    }

    /// <summary>Records a conflict. Does nothing if the key is new and the table is full.</summary>
    /// <param name="partition">Partition of the key.</param>
    /// <param name="scope">The key or range, whose memory must not change.</param>
    /// <param name="function">Name of the function that had the conflict.</param>
    /// <param name="mode">Hold that the function needs. Null if it is unknown.</param>
    /// <param name="runTime">Duration of the run.</param>
    public void RecordConflict(
        PartitionId partition,
        KeyScope scope,
        string function,
        HoldMode? mode,
        TimeSpan runTime
    )
    {
        lock (_lock)
        {
            if ((Find(partition, scope) ?? Add(partition, scope)) is not { } key)
            {
                return;
            }

            key.ContendedAt = _clock.GetTimestamp();
            key.RunTime = runTime > key.RunTime / 2 ? runTime : key.RunTime / 2;
            if (mode is { } needed)
            {
                key.Enlist(function, needed, runTime >= TransactionLimits.LongRun);
            }
        }
    }

    /// <summary>Removes the keys that have had neither a conflict nor a wait for some time.</summary>
    public void SweepIfDue()
    {
        if (_count == 0 || _clock.GetElapsedTime(Volatile.Read(ref _sweptAt)) < CoolingInterval)
        {
            return;
        }

        lock (_lock)
        {
            Volatile.Write(ref _sweptAt, _clock.GetTimestamp());
            foreach (var (number, key) in _all)
            {
                key.HasStalled = false;
                if (
                    key.Waiters.Count == 0
                    && _clock.GetElapsedTime(key.ContendedAt) >= CoolingInterval + key.RunTime
                )
                {
                    _all.Remove(number);
                    _keys?.TryRemove(KeyValuePair.Create((key.Partition, key.Scope.From), key));
                    key.Predecessor = null;
                }
            }

            _ranges = Array.FindAll(_ranges, range => _all.ContainsKey(range.Number));
            _count = _all.Count;
        }
    }

    private HotKey? Add(PartitionId partition, KeyScope scope)
    {
        var isFull = scope.To is null
            ? _count - _ranges.Length >= TransactionLimits.HotKeysMax
            : _ranges.Length >= TransactionLimits.HotRangesMax;
        if (isFull)
        {
            return null;
        }

        var key = new HotKey(++_lastNumber, partition, scope);
        if (scope.To is null)
        {
            (_keys ??= new())[(partition, scope.From)] = key;
        }
        else
        {
            _ranges = [.. _ranges, key];
        }

        _all.Add(key.Number, key);
        _count = _all.Count;
        return key;
    }
}
