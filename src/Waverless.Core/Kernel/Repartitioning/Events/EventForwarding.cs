using System.Collections.Concurrent;
using System.Text;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Repartitioning;

/// <summary>Sends stored events to the partitions in which they belong, through the outbox.</summary>
internal sealed class EventForwarding(LayoutStore store, DeployedApp app, int at, KeyPartitioner to)
{
    public const int PageMax = 256;

    private readonly IEventMover[] _movers = app.Plugins.Of<IEventMover>();

    public LayoutStore Store => store;

    public DeployedApp App => app;

    /// <summary>Number of the partition that has the events now.</summary>
    public int At => at;

    public KeyPartitioner Next => to;

    /// <summary>Functions whose messages lose their partition keys, and are not merged.</summary>
    public ConcurrentDictionary<string, bool> Unmerged { get; } = new(StringComparer.Ordinal);

    /// <summary>Forwards the events that must be in their partitions when the pause ends.</summary>
    public async Task ForwardWaitingAsync(ulong fence, uint epoch)
    {
        foreach (var mover in _movers)
        {
            await mover.BeginAsync(this, fence, epoch);
        }

        await ForwardAsync(EventState.Due, fence, 0, long.MaxValue);
        await ForwardAsync(EventState.Ready, fence, 0, long.MaxValue);
        foreach (var mover in _movers)
        {
            await mover.EndAsync(this, fence);
        }
    }

    public Task ForwardDelayedAsync(ulong fence) =>
        ForwardAsync(EventState.Delayed, fence, 0, EventPosition.HeldMs);

    /// <summary>Forwards the misplaced events in a range of due times, in order.</summary>
    /// <remarks>Events from the revision <paramref name="fence"/> onwards stay.</remarks>
    public async Task ForwardAsync(EventState state, ulong fence, long fromMs, long beforeMs)
    {
        foreach (
            var function in await store.Engine.ReadEventFunctionsAsync(
                store.IdOf(at),
                state,
                default
            )
        )
        {
            var query = new EventQuery(function, state) { BytesMax = 1024 * 1024 };
            await foreach (var page in store.EventsAsync(at, PageMax, query, fromMs))
            {
                var commit = LayoutStore.NewCommit();
                LayoutStore.Require(commit, PartitionFence.Key, fence);
                var moves = await page.Select(stored =>
                        stored.Position.Revision < fence && stored.Position.DueMs < beforeMs
                            ? PrepareAsync(
                                function,
                                new PendingEvent(
                                    store.IdOf(at),
                                    stored.Position,
                                    state,
                                    Decode(function, stored)
                                ),
                                isPaused: true
                            )
                            : Task.FromResult<Commit?>(null)
                    )
                    .AllEndedAsync();
                foreach (var move in moves.OfType<Commit>())
                {
                    commit.Append(move);
                }

                if (commit.EventCount > 0)
                {
                    await store.CommitAsync(at, commit);
                    Failpoints.Hit(Failpoint.RepartitionForwarded);
                }

                await Task.Yield();
            }
        }
    }

    private EventRecord Decode(string function, StoredEvent stored) =>
        EventRecord.Decode(stored.Record.Span)
        ?? throw new StorageException(
            StorageError.NewerFormat,
            UnreadableEvents.Describe(store.IdOf(at), function, stored.Position)
        );

    /// <summary>Returns whether the outbox has events for other partitions of the app.</summary>
    /// <param name="state">State that the events get in their target. Null for any.</param>
    public async Task<bool> IsSendingAsync(EventState? state = null) =>
        await store
            .EventsAsync(at, PageMax, new EventQuery("", EventState.Outbox))
            .AnyAsync(page =>
                page.Any(stored =>
                    stored.Target is { } target
                    && target.Partition.App == store.App
                    && target.State == (state ?? target.State)
                )
            );

    /// <summary>
    /// Returns the commit that forwards an event, or null if the event stays. The first condition of the
    /// commit is that the event exists. The records that the event needs are copied before.
    /// </summary>
    public async Task<Commit?> PrepareAsync(
        string function,
        PendingEvent pending,
        bool isPaused = false
    )
    {
        var move = new EventMove(function, pending, isPaused);
        foreach (var mover in _movers)
        {
            await mover.ReadAsync(this, move);
        }

        (move.Partition, move.Record) = await EventPlacement.OfAsync(
            app,
            to,
            store.Engine,
            store.IdOf(at),
            function,
            move.Record
        );
        foreach (var mover in _movers)
        {
            mover.Adapt(this, move);
        }

        var (partition, record, (state, dueMs, priority)) = (
            move.Partition,
            move.Record,
            move.Arrival
        );
        if (partition == at && !move.ChangesKey)
        {
            return null;
        }

        var (name, position) = (Encoding.UTF8.GetBytes(function), pending.Position);
        var commit = new Commit();
        commit.RequireEvent(name, pending.State, position);
        commit.Complete(name, pending.State, position);
        commit.AddEvent(
            EventCondition.Always,
            default,
            partition == at ? null : store.IdOf(partition),
            name,
            state,
            dueMs,
            priority,
            record with
            {
                Source = pending.Id,
                KeyRevision = record.KeyRevision == 0 ? position.Revision : record.KeyRevision,
            }
        );
        foreach (var mover in _movers)
        {
            await mover.AppendAsync(this, move, commit);
        }

        if (partition == at)
        {
            return commit;
        }

        await foreach (
            var call in store.AllAsync(
                at,
                KeyArea.System,
                KvRange.Prefix($"call/{function}/{pending.Id}/")
            )
        )
        {
            await CopyAsync(call.Key, partition, commit);
        }

        return commit;
    }

    /// <summary>Copies a system record now, and deletes the original with the forwarding commit.</summary>
    public async Task CopyAsync(KvKey key, int partition, Commit forward)
    {
        // The copy is read first, so that a late attempt cannot overwrite the result of the event.
        var earlier = await store.GetAsync(partition, KeyArea.System, key);
        if (await store.GetAsync(at, KeyArea.System, key) is { } entry)
        {
            var copy = LayoutStore.NewCommit();
            LayoutStore.Require(copy, key.Span, earlier?.Number ?? 0);
            copy.Put(KeyArea.System, entry);
            await store.CommitAsync(partition, copy);
            LayoutStore.Require(forward, key.Span, entry.Number);
            forward.Delete(key.Span, KeyArea.System);
        }
    }
}
