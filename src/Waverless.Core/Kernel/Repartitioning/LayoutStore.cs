using System.Buffers;
using System.Text;
using Waverless.Binary;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Repartitioning;

/// <summary>Reads and writes the partitions of one app by number, regardless of its layout.</summary>
/// <remarks>All methods report failures, also failed conditions, as <see cref="StorageException"/>.</remarks>
internal sealed class LayoutStore(
    string app,
    IStorageEngine engine,
    BackgroundTasks tasks,
    CancellationToken stopping
)
{
    /// <summary>Maximum number of records that a step of a repartitioning reads at once.</summary>
    public const int PageMax = 1_000;

    private const string ReportPrefix = "layout/done/";

    public string App => app;

    public IStorageEngine Engine => engine;

    /// <summary>Creates a commit that passes the fence of a partition.</summary>
    public static Commit NewCommit()
    {
        var commit = new Commit();
        commit.Relocate(0);
        return commit;
    }

    /// <summary>Requires the revision of a system record. 0 requires that it is absent.</summary>
    public static void Require(Commit commit, ReadOnlySpan<byte> key, ulong revision)
    {
        if (revision == 0)
        {
            commit.RequireAbsent(key, KeyArea.System);
        }
        else
        {
            commit.RequireRevision(key, revision, KeyArea.System);
        }
    }

    public PartitionId IdOf(int partition) => new(app, partition);

    public async ValueTask<KvEntry?> GetAsync(int partition, KeyArea area, KvKey key)
    {
        var into = new ArrayBufferWriter<byte>();
        var read = await engine.GetAsync(
            IdOf(partition),
            key,
            new ReadOptions(0, area),
            into,
            stopping
        );
        return read.Found
            ? new KvEntry(key, into.WrittenMemory, read.Number, read.DeadlineMs)
            : null;
    }

    public ValueTask<KvEntry?> GetRecordAsync(int partition, byte[] key) =>
        GetAsync(partition, KeyArea.System, new KvKey(key));

    public ValueTask<KvPage> ScanAsync(int partition, KeyArea area, KvRange range) =>
        engine.ScanAsync(
            IdOf(partition),
            range with
            {
                Limit = Math.Min(range.Limit, PageMax),
            },
            new ReadOptions(0, area),
            stopping
        );

    public async ValueTask<bool> HasAsync(int partition, KeyArea area, KvKey prefix) =>
        (await ScanAsync(partition, area, KvRange.Prefix(prefix, 1))).Entries.Count > 0;

    public async IAsyncEnumerable<KvEntry> AllAsync(int partition, KeyArea area, KvRange range)
    {
        for (KvKey? next = range.From; next is { } from; )
        {
            var page = await ScanAsync(partition, area, range.ContinueAt(from));
            foreach (var entry in page.Entries)
            {
                yield return entry;
            }

            next = page.Next;
        }
    }

    public async IAsyncEnumerable<IReadOnlyList<StoredEvent>> EventsAsync(
        int partition,
        int pageMax,
        EventQuery query,
        long fromMs = 0
    )
    {
        var after = new EventPosition(fromMs, 0, 0, 0);
        while (
            await engine.ReadEventsAsync(IdOf(partition), query, after, pageMax, default)
                is [.., var last] page
        )
        {
            yield return page;
            after = last.Position;
        }
    }

    /// <summary>Returns the events of a local partition, except those in its outbox.</summary>
    public async IAsyncEnumerable<(EventQuery, StoredEvent)> AllEventsAsync(int partition)
    {
        var id = IdOf(partition);
        foreach (var state in Enum.GetValues<EventState>().Where(one => one != EventState.Outbox))
        {
            foreach (var function in await Engine.ReadEventFunctionsAsync(id, state, default))
            {
                var lane = new EventQuery(function, state);
                await foreach (
                    var stored in EventsAsync(partition, LayoutStore.PageMax, lane)
                        .SelectMany(page => page)
                )
                {
                    yield return (lane, stored);
                }
            }
        }
    }

    /// <summary>Returns the revision number of the commit, or null if a condition has failed.</summary>
    public async Task<ulong?> TryCommitAsync(int partition, Commit commit, uint epoch = 0)
    {
        commit.Stamp(default, tasks.NowMs, 0);
        var result = await engine.CommitAsync(
            IdOf(partition) with
            {
                Epoch = epoch,
            },
            commit,
            stopping
        );
        return result.Status switch
        {
            CommitStatus.Committed => result.Revision.Number,
            CommitStatus.ConditionFailed => null,
            _ => throw new StorageException(
                StorageError.Unavailable,
                result.Reason ?? $"{result.Status}"
            ),
        };
    }

    public async Task<ulong> CommitAsync(int partition, Commit commit, uint epoch = 0) =>
        await TryCommitAsync(partition, commit, epoch) ?? throw Overtaken();

    public async ValueTask<LayoutPlan?> ReadPlanAsync() =>
        await GetAsync(0, KeyArea.System, LayoutPlan.Key) is { } entry
            ? LayoutPlan.Decode(entry)
            : null;

    /// <summary>
    /// Stores a plan unless another node has changed it, and returns the plan that is stored afterwards.
    /// </summary>
    public async Task<LayoutPlan> SaveAsync(LayoutPlan plan)
    {
        var commit = NewCommit();
        Require(commit, LayoutPlan.Key.Span, plan.Revision);
        commit.Put(LayoutPlan.Key.Span, plan.Encode(), KeyArea.System);
        if (plan.Revision == 0)
        {
            new PartitionFence(plan.Epoch, FencePhase.Stable).AddTo(commit);
        }
        else
        {
            await foreach (var report in AllAsync(0, KeyArea.System, KvRange.Prefix(ReportPrefix)))
            {
                commit.Delete(report.Key.Span, KeyArea.System);
            }
        }

        await TryCommitAsync(0, commit);
        return await ReadPlanAsync() ?? throw Overtaken();
    }

    /// <summary>
    /// Returns the fence of a partition and its revision number, if the plan is still current. A commit
    /// that requires this revision cannot take effect during a later repartitioning.
    /// </summary>
    public async Task<(PartitionFence? Fence, ulong Revision)> ReadFenceAsync(
        int partition,
        LayoutPlan plan
    )
    {
        var fence = await GetRecordAsync(partition, PartitionFence.Key.ToArray());
        var current = await GetAsync(0, KeyArea.System, LayoutPlan.Key);
        return current?.Number != plan.Revision ? throw Overtaken()
            : fence is { } found ? (PartitionFence.Decode(found.Value.Span), found.Number)
            : default;
    }

    /// <summary>Replaces the fence that has the given revision number, and returns the new number.</summary>
    public Task<ulong> SetFenceAsync(
        int partition,
        ulong revision,
        PartitionFence fence,
        Commit? commit = null
    )
    {
        commit ??= NewCommit();
        Require(commit, PartitionFence.Key, revision);
        fence.AddTo(commit);
        return CommitAsync(partition, commit);
    }

    /// <summary>Records that a partition has finished the current step of a plan.</summary>
    public Task ReportAsync(int partition, LayoutPlan plan, FrozenReport report)
    {
        var commit = NewCommit();
        Require(commit, LayoutPlan.Key.Span, plan.Revision);
        var value = BinaryFields.Write(writer =>
        {
            writer.Write(plan.Revision);
            report.Write(writer);
        });
        commit.Put(
            [.. Encoding.ASCII.GetBytes(ReportPrefix), (byte)partition],
            value,
            KeyArea.System
        );
        return TryCommitAsync(0, commit);
    }

    /// <summary>Returns a report for each partition, or null where the step is not finished.</summary>
    public async Task<FrozenReport?[]> ReadReportsAsync(LayoutPlan plan)
    {
        var reports = new FrozenReport?[PartitionId.CountMax];
        await foreach (var entry in AllAsync(0, KeyArea.System, KvRange.Prefix(ReportPrefix)))
        {
            reports[entry.Key.Span[^1]] = BinaryFields.Read(
                entry.Value,
                reader => reader.ReadUInt64() == plan.Revision ? FrozenReport.Read(reader) : null
            );
        }

        return reports[..plan.Involved];
    }

    private static StorageException Overtaken() =>
        new(StorageError.Unavailable, "Another node has continued the repartitioning.");
}
