using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Testing.Contracts;

/// <summary>Stands in for a database: the data outlives the engines.</summary>
internal sealed class PlainDatabase
{
    public ConcurrentDictionary<PartitionId, PlainPartition> Partitions { get; } = [];

    public byte[] Secret { get; } = RandomNumberGenerator.GetBytes(32);
}

/// <summary>A complete engine that uses only public API. Written for clarity, not for speed.</summary>
internal sealed class PlainEngine(PlainDatabase database, StorageContractLimits? limits = null)
    : IStorageEngine,
        ITokenSecret
{
    private readonly StorageContractLimits _limits = limits ?? new();
    private readonly Lock _lock = new();
    private ICommitListener _listener = null!;
    private TimeProvider _time = null!;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isClosed;

    public StorageCapabilities Capabilities =>
        StorageCapabilities.Linearizable | StorageCapabilities.SurvivesProcess;

    public uint Incarnation => PlainPartition.Incarnation;

    public IReadOnlyCollection<PartitionId> Partitions => [.. database.Partitions.Keys];

    public ReadOnlyMemory<byte> TokenSecret => database.Secret;

    public ValueTask OpenAsync(ICommitListener listener, TimeProvider time, CancellationToken ct)
    {
        (_listener, _time) = (listener, time);
        return default;
    }

    public async ValueTask<CommitResult> CommitAsync(
        PartitionId p,
        Commit commit,
        CancellationToken ct
    )
    {
        // Like a call over the network, which does not complete synchronously.
        await Task.Yield();
        ct.ThrowIfCancellationRequested();
        lock (_lock)
        {
            if (_isClosed)
            {
                return CommitResult.Rejected(CommitRejection.Closed, "The engine is closed.");
            }

            var skipped = new List<int>();
            var (result, next) = Current(p).State.Apply(commit, _limits, skipped);
            if (next is not null)
            {
                database.Partitions[p] = next;
                if (StorageRules.MustAnnounce(commit))
                {
                    _listener.OnCommitted(p, result.Revision, commit, [.. skipped]);
                }

                _changed.SetResult();
                _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }

            return result;
        }
    }

    public async ValueTask<IReadSnapshot> SnapshotAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    )
    {
        var state = await ReadAsync(p, how.AtLeast, ct);
        return new Snapshot(state.At(_time.GetUtcNow().ToUnixTimeMilliseconds()), _limits.Kv);
    }

    public async ValueTask<KvRead> GetAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct
    ) => await (await SnapshotAsync(p, how, ct)).GetAsync(key, how.Area, into, ct);

    public async ValueTask<KvPage> ScanAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct
    ) => await (await SnapshotAsync(p, how, ct)).ScanAsync(range, how.Area, ct);

    public async ValueTask<IReadOnlyList<ExpiringKey>> ReadExpiringAsync(
        PartitionId p,
        long fromMs,
        long untilMs,
        int limit,
        CancellationToken ct
    ) =>
        [
            .. (await ReadAsync(p, 0, ct))
                .Deadlines.Select(one => new ExpiringKey(
                    one.Key.Area,
                    one.Key.Key,
                    one.Value,
                    one.Key.Ms
                ))
                .Where(one => one.DeadlineMs >= fromMs && one.DeadlineMs <= untilMs)
                .OrderBy(one => one.DeadlineMs)
                .Take(limit),
        ];

    public async ValueTask<IReadOnlyList<StoredEvent>> ReadEventsAsync(
        PartitionId p,
        EventQuery query,
        EventPosition after,
        int limit,
        CancellationToken ct
    )
    {
        var (start, bytes) = (Order(StorageRules.PositionIn(query.State, after)), 0L);
        return
        [
            .. (await ReadAsync(p, 0, ct))
                .Events.Where(one =>
                    one.Key.State == query.State && one.Key.Function == query.Function
                )
                .Select(one => one.Value)
                .Where(one => Order(one.Position).CompareTo(start) > 0)
                .OrderBy(one => Order(one.Position))
                .Take(limit)
                .TakeWhile(one =>
                    (bytes += one.Record.Length) - one.Record.Length < query.BytesMax
                ),
        ];

        static (long, byte, ulong, int) Order(EventPosition at) =>
            (at.DueMs, at.Priority, at.Revision, at.Ordinal);
    }

    public async ValueTask<IReadOnlyList<string>> ReadEventFunctionsAsync(
        PartitionId p,
        EventState state,
        CancellationToken ct
    ) =>
        [
            .. (await ReadAsync(p, 0, ct))
                .Events.Keys.Where(one => one.State == state)
                .Select(one => one.Function)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    public async IAsyncEnumerable<KvChange> WatchAsync(
        PartitionId p,
        Revision after,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var state = await ReadAsync(p, 0, ct);
        if (
            after.Number != 0
            && (
                after.Incarnation != Incarnation
                || after.Partition != p.Number
                || after.Number > state.Number
            )
        )
        {
            throw new StorageException(
                StorageError.ForeignRevision,
                $"{p} has no revision {after}."
            );
        }

        for (var seen = after.Number == 0 ? state.Floor : after.Number; ; seen = state.Number)
        {
            state = await ReadAsync(p, seen + 1, ct);
            if (seen < state.Floor)
            {
                throw new StorageException(StorageError.Compacted, $"The log of {p} starts later.");
            }

            foreach (var change in state.Changes.Where(one => one.Revision.Number > seen))
            {
                yield return change;
            }
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_lock)
        {
            _isClosed = true;
            _changed.TrySetResult();
            return default;
        }
    }

    private (PlainPartition State, Task Changed) Current(PartitionId p)
    {
        lock (_lock)
        {
            return _isClosed
                ? throw new StorageException(StorageError.Closed, "The engine is closed.")
                : (database.Partitions.GetValueOrDefault(p) ?? new(p), _changed.Task);
        }
    }

    private async Task<PlainPartition> ReadAsync(PartitionId p, ulong atLeast, CancellationToken ct)
    {
        await Task.Yield();
        while (true)
        {
            var (state, changed) = Current(p);
            if (state.Number >= atLeast)
            {
                return state;
            }

            await changed.WaitAsync(ct);
        }
    }

    private sealed class Snapshot(PlainPartition state, KvLimits limits) : IReadSnapshot
    {
        public ulong Number => state.Number;

        public ValueTask<KvRead> GetAsync(
            KvKey key,
            KeyArea area,
            IBufferWriter<byte> into,
            CancellationToken ct
        )
        {
            if (state.Find(area, key) is not { } entry)
            {
                return new(KvRead.Absent);
            }

            into.Write(entry.Value.Span);
            return new(new KvRead(true, entry.Number, entry.Value.Length, entry.DeadlineMs));
        }

        public ValueTask<KvPage> ScanAsync(KvRange range, KeyArea area, CancellationToken ct)
        {
            var all = state
                .Values.Where(one => one.Key.Area == area)
                .Select(one => one.Value)
                .Where(one =>
                    state.IsLive(one)
                    && PlainPartition.IsIn(one.Key, range.From.Span, range.To.Span)
                )
                .ToList();
            all.Sort((a, b) => a.Key.Span.SequenceCompareTo(b.Key.Span) * (range.Reverse ? -1 : 1));
            var bytes = 0L;
            var page = all.Take(Math.Min(range.Limit, limits.PageEntriesMax))
                .TakeWhile(
                    (one, index) => (bytes += one.Value.Length) <= limits.PageBytesMax || index == 0
                )
                .ToList();
            return new(
                new KvPage(page, page.Count < all.Count ? all[page.Count].Key : default(KvKey?))
            );
        }

        public void Dispose() { }
    }
}
