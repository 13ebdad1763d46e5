using System.Buffers;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Storage;

namespace Waverless.Simulation;

/// <summary>The in-memory storage engine with a trace, faults and crashes.</summary>
internal sealed class SimEngine(Sim sim, MemoryDisk disk)
    : IStorageEngine,
        IRepartitionable,
        IDeferredWork,
        IPartitionIndex,
        IStoreTimes
{
    private readonly MemoryStorageEngine _inner = new(SimHost.StorageLimits, disk);
    private bool _crashed;

    public event Action? Crashed;

    public StorageCapabilities Capabilities =>
        _inner.Capabilities
        | (sim.IsForced ? StorageCapabilities.SurvivesPowerLoss : StorageCapabilities.None);

    public uint Incarnation => _inner.Incarnation;

    public IReadOnlyCollection<PartitionId> Partitions
    {
        get
        {
            Listings++;
            return _inner.Partitions;
        }
    }

    /// <summary>Number of times that all partitions were listed.</summary>
    public int Listings { get; private set; }

    /// <summary>Number of scanned pages, including empty ones.</summary>
    public int Scans { get; private set; }

    public List<PartitionId> FindPartitions(string app) => _inner.PartitionsOf(app);

    public int Watches => ((IDeferredWork)_inner).Watches;

    public DeferredCounts DeferredIn(PartitionId partition) =>
        ((IDeferredWork)_inner).DeferredIn(partition);

    public long NewestMs(PartitionId partition) => ((IStoreTimes)_inner).NewestMs(partition);

    public FutureTimes? FindFutureTimes(PartitionId partition, long momentMs) =>
        ((IStoreTimes)_inner).FindFutureTimes(partition, momentMs);

    /// <summary>Number of successful commits.</summary>
    public int Commits { get; private set; }

    /// <summary>Number of single reads and scanned entries.</summary>
    public int Reads { get; private set; }

    /// <summary>Maximum number of expiring keys that were read at once.</summary>
    public int MostExpiring { get; private set; }

    /// <summary>
    /// Returns a result instead of the store. Null if the store handles the commit.
    /// </summary>
    public Func<PartitionId, Commit, CommitResult?>? Fault { get; set; }

    /// <summary>Changes the result of a commit after the store has applied it.</summary>
    public Func<PartitionId, Commit, CommitResult, CommitResult>? Answer { get; set; }

    /// <summary>Returns whether a commit throws instead of being applied.</summary>
    public Func<PartitionId, Commit, bool>? Throws { get; set; }

    /// <summary>Returns the delay of a commit in milliseconds.</summary>
    public Func<int>? Delay { get; set; }

    /// <summary>Returns whether the node crashes right after a commit.</summary>
    public Func<PartitionId, Commit, bool>? CrashAfter { get; set; }

    /// <summary>Returns whether the node crashes right before a commit.</summary>
    public Func<PartitionId, Commit, bool>? CrashBefore { get; set; }

    /// <summary>Whether reads of events fail as they do during an outage of a database.</summary>
    public bool AreEventsUnreadable { get; set; }

    /// <summary>Returns the milliseconds by which a page of events is outdated when it arrives.</summary>
    public Func<int>? ReadDelay { get; set; }

    public long EventsRead { get; private set; }

    public void Crash()
    {
        _crashed = true;
        Crashed?.Invoke();
    }

    public ValueTask OpenAsync(ICommitListener listener, TimeProvider time, CancellationToken ct) =>
        _inner.OpenAsync(listener, time, ct);

    public async ValueTask<IReadSnapshot> SnapshotAsync(
        PartitionId p,
        ReadOptions how,
        CancellationToken ct
    )
    {
        await AliveAsync();
        return await _inner.SnapshotAsync(p, how, ct);
    }

    public async ValueTask<IReadOnlyList<ExpiringKey>> ReadExpiringAsync(
        PartitionId p,
        long fromMs,
        long untilMs,
        int limit,
        CancellationToken ct
    )
    {
        await AliveAsync();
        var page = await _inner.ReadExpiringAsync(p, fromMs, untilMs, limit, ct);
        MostExpiring = Math.Max(MostExpiring, page.Count);
        return page;
    }

    public async ValueTask<KvRead> GetAsync(
        PartitionId p,
        KvKey key,
        ReadOptions how,
        IBufferWriter<byte> into,
        CancellationToken ct
    )
    {
        await AliveAsync();
        Reads++;
        return await _inner.GetAsync(p, key, how, into, ct);
    }

    public async ValueTask<KvPage> ScanAsync(
        PartitionId p,
        KvRange range,
        ReadOptions how,
        CancellationToken ct
    )
    {
        await AliveAsync();
        var page = await _inner.ScanAsync(p, range, how, ct);
        Scans++;
        Reads += page.Entries.Count;
        return page;
    }

    public void UseKinds(Plugins plugins) => ((IRepartitionable)_inner).UseKinds(plugins);

    public async ValueTask<CommitResult> CommitAsync(
        PartitionId p,
        Commit commit,
        CancellationToken ct
    )
    {
        if (Delay?.Invoke() is > 0 and var milliseconds)
        {
            await sim.DelayAsync(milliseconds);
        }

        await AliveAsync();
        sim.Trace.Add(p.ToString());
        sim.Trace.Add(commit.Encoded);
        if (Throws?.Invoke(p, commit) == true)
        {
            throw new StorageException(StorageError.Failed, "simulated: the disk failed");
        }

        if (Fault?.Invoke(p, commit) is { } response)
        {
            return response;
        }

        if (CrashBefore?.Invoke(p, commit) == true)
        {
            Crash();
            await AliveAsync();
        }

        var crashes = CrashAfter?.Invoke(p, commit) == true;
        var result = await _inner.CommitAsync(p, commit, ct);
        Commits += result.IsCommitted ? 1 : 0;
        result = Answer?.Invoke(p, commit, result) ?? result;
        if (crashes)
        {
            Crash();
            await AliveAsync();
        }

        return result;
    }

    public IAsyncEnumerable<KvChange> WatchAsync(
        PartitionId p,
        Revision after,
        CancellationToken ct
    ) => _inner.WatchAsync(p, after, ct);

    public async ValueTask<IReadOnlyList<StoredEvent>> ReadEventsAsync(
        PartitionId p,
        EventQuery query,
        EventPosition after,
        int limit,
        CancellationToken ct
    )
    {
        await AliveAsync();
        var page = AreEventsUnreadable
            ? throw new StorageException(StorageError.Unavailable, "no database")
            : await _inner.ReadEventsAsync(p, query, after, limit, ct);
        EventsRead += page.Count;
        if (ReadDelay?.Invoke() is > 0 and var milliseconds)
        {
            await sim.DelayAsync(milliseconds);
            await AliveAsync();
        }

        return page;
    }

    public ValueTask<IReadOnlyList<string>> ReadEventFunctionsAsync(
        PartitionId p,
        EventState state,
        CancellationToken ct
    ) => _inner.ReadEventFunctionsAsync(p, state, ct);

    public ValueTask DisposeAsync() => _inner.DisposeAsync();

    /// <summary>Returns a task that never completes if the node has crashed.</summary>
    private Task AliveAsync() => _crashed ? new TaskCompletionSource().Task : Task.CompletedTask;
}
