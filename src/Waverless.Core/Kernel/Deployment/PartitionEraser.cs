using System.Text;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Repartitioning;

namespace Waverless.Apps;

/// <summary>Deletes the records of one partition of a removed app.</summary>
/// <remarks>
/// The deletion consists of commits, so it reaches logs, checkpoints and copies, and revisions continue. Each
/// commit names only revisions and events that were read before <paramref name="confirm"/> succeeded. A node
/// that is delayed for any time therefore cannot delete the data of a later deployment.
/// </remarks>
/// <param name="store">The app's partitions.</param>
/// <param name="at">Number of the partition.</param>
/// <param name="hasFences">Whether the engine is <see cref="IRepartitionable"/>.</param>
/// <param name="confirm">Throws a <see cref="StorageException"/> if the deletion has ended.</param>
/// <param name="plugins">Answer the senders of deleted events.</param>
internal sealed class PartitionEraser(
    LayoutStore store,
    int at,
    bool hasFences,
    Func<Task> confirm,
    Plugins plugins
)
{
    /// <summary>Maximum number of records that one commit deletes.</summary>
    private const int PageMax = 500;

    private static readonly EventState[] States =
    [
        EventState.Ready,
        EventState.Due,
        EventState.Delayed,
        EventState.Dead,
    ];

    /// <summary>Number of deleted events that came from other apps and had not been processed.</summary>
    public int ForeignEvents { get; private set; }

    /// <summary>The <see cref="AppGeneration"/> that follows the deletion. 0 on a single node.</summary>
    public long Generation { get; init; }

    private PartitionId Id => store.IdOf(at);

    /// <summary>Returns whether a system record stays in a partition after a deletion.</summary>
    public static bool IsKept(KvEntry record) =>
        record.Key.Span.SequenceEqual(PartitionFence.Key)
        || record.Key.Span.SequenceEqual(AppGeneration.Key)
        || ObjectKeys.Contains(record.Key.Span);

    /// <summary>Deletes everything except the outbox. Can be repeated.</summary>
    /// <exception cref="StorageException">The partition is unavailable.</exception>
    public async Task EraseAsync()
    {
        if (hasFences)
        {
            // Cleaning empties the change log. Stable shows the records that a repartitioning has hidden.
            await SetFenceAsync(FencePhase.Cleaning);
            await SetFenceAsync(FencePhase.Stable);
        }

        foreach (var state in States)
        {
            foreach (var function in await store.Engine.ReadEventFunctionsAsync(Id, state, default))
            {
                await EraseEventsAsync(new EventQuery(function, state));
            }
        }

        await EraseAsync(KeyArea.Data);
        await EraseAsync(KeyArea.System);
        await EraseExpiredAsync();
    }

    private async Task SetFenceAsync(FencePhase phase)
    {
        var fence = await store.GetRecordAsync(at, PartitionFence.Key.ToArray());
        await confirm();
        var commit = NewCommit();
        if (Generation != AppGeneration.None)
        {
            commit.Put(AppGeneration.Key, AppGeneration.Encode(Generation), KeyArea.System);
        }

        // Epoch 0 accepts the first layout of a later deployment.
        await store.SetFenceAsync(at, fence?.Number ?? 0, new PartitionFence(0, phase), commit);
    }

    private async Task EraseEventsAsync(EventQuery query)
    {
        var (name, after) = (Encoding.UTF8.GetBytes(query.Function), default(EventPosition));
        while (
            await store.Engine.ReadEventsAsync(Id, query, after, PageMax, default)
                is [.., var last] page
        )
        {
            var (commit, foreign) = (NewCommit(), 0);
            foreach (var stored in page)
            {
                if (
                    query.State != EventState.Dead
                    && EventRecord.Decode(stored.Record.Span) is { Source: { } source } record
                    && source.Source.App != store.App
                )
                {
                    foreign++;
                    foreach (var records in plugins.Of<IEventRecords>())
                    {
                        records.Abandon(commit, Id, query, stored.Position, record);
                    }
                }

                commit.Complete(name, query.State, stored.Position);
            }

            await CommitAsync(commit);
            ForeignEvents += foreign;
            after = last.Position;
        }
    }

    private async Task EraseAsync(KeyArea area)
    {
        var range = KvRange.Prefix(default, PageMax) with { IsKeysOnly = true };
        for (KvKey? next = range.From; next is { } from; )
        {
            var page = await store.ScanAsync(at, area, range.ContinueAt(from));
            var commit = NewCommit();
            foreach (var entry in page.Entries)
            {
                if (area == KeyArea.Data || !IsKept(entry))
                {
                    commit.DeleteIfRevision(entry.Key.Span, entry.Number, area);
                }
            }

            await CommitAsync(commit);
            next = page.Next;
        }
    }

    /// <summary>Deletes the list of deadlines, and the expired values, which scans skip.</summary>
    private async Task EraseExpiredAsync()
    {
        var fromMs = 0L;
        while (
            await store.Engine.ReadExpiringAsync(Id, fromMs, long.MaxValue, PageMax, default)
                is [.., var last] page
        )
        {
            var commit = NewCommit();
            foreach (var key in page)
            {
                commit.Expire(key.Key.Span, key.Number, key.DeadlineMs, key.Area);
            }

            await CommitAsync(commit);
            fromMs = last.DeadlineMs;
        }
    }

    // The keys of a relocation do not appear in the change log.
    private Commit NewCommit() => hasFences ? LayoutStore.NewCommit() : new Commit();

    private async Task CommitAsync(Commit commit)
    {
        if (commit.MutationCount + commit.CompletionCount > 0)
        {
            await confirm();
            await store.CommitAsync(at, commit);
            Failpoints.Hit(Failpoint.RemovalErasing);
            await Task.Yield();
        }
    }
}
