using Waverless.Concurrency;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Hosting.Exports;

/// <summary>Opens snapshots of a scope's partitions that together contain each event once.</summary>
/// <remarks>
/// A partition records the last event that it has accepted from each outbox. An event is premature if it is
/// later than the snapshot of its source. It can be lost only if its target has accepted it between the
/// target's snapshot and the last snapshot. An accepted event that is still in its outbox is a duplicate.
/// A commit can depend on a commit in another partition, for example after a call. The snapshots contain
/// that cause if the partitions did not change in between, or if no commit of the scope could begin.
/// </remarks>
internal sealed class ExportSnapshots(ScopeStore store) : IDisposable
{
    private const int AttemptsMax = 8;

    private readonly Dictionary<(PartitionId Source, PartitionId Target), CommitOrder> _accepted =
    [];

    public Queue<ScopeSnapshot> Open { get; } = new();

    public void Dispose()
    {
        while (Open.TryDequeue(out var snapshot))
        {
            snapshot.Dispose();
        }
    }

    /// <summary>Returns false if the snapshots can lack or repeat an event, or lack a cause.</summary>
    public async Task<bool> OpenAsync()
    {
        var isExact = await TryOpenAsync(pause: null);
        for (var attempt = 2; !isExact && attempt <= AttemptsMax; attempt++)
        {
            isExact = await TryOpenAsync(TimeSpan.FromMilliseconds(1 << attempt));
        }

        return isExact;
    }

    /// <summary>Returns whether the target's snapshot has accepted an event of an outbox.</summary>
    public bool IsDuplicate(PartitionId source, ScopeEvent found) =>
        found.Stored.State == EventState.Outbox
        && CommitOrder.Of(found.Stored.Position)
            <= _accepted.GetValueOrDefault((source, found.Target.Partition));

    /// <summary>Waits until an outbox has delivered its events for other apps up to a revision.</summary>
    /// <returns>An event that stays, or null.</returns>
    public async Task<ScopeEvent?> FindUndeliveredAsync(PartitionId source, ulong revision)
    {
        var delays = Backoff.From(TimeSpan.FromMilliseconds(16));
        return await new Poll(store.Node.Foundation.Tasks.Delays, delays)
        {
            AttemptsMax = AttemptsMax,
        }.RepeatAsync(FindAsync, found => found is null);

        async ValueTask<ScopeEvent?> FindAsync()
        {
            using var now = await ScopeSnapshot.OpenAsync(store, source);
            ScopeEvent? found = null;
            await now.EventsAsync(
                    other => found ??= other.Stored.Position.Revision <= revision ? other : null,
                    EventState.Outbox
                )
                .CountAsync();
            return found;
        }
    }

    /// <param name="pause">Time for running deliveries to end. Null to leave the outboxes running.</param>
    private async Task<bool> TryOpenAsync(TimeSpan? pause)
    {
        Dispose();
        _accepted.Clear();
        var (partitions, id) = (await store.ListPartitionsAsync(), $"{Guid.NewGuid():N}");
        if (pause is { } delay)
        {
            await store.AskNodesAsync("pause", id);
            await store.Node.Foundation.Tasks.DelayAsync(delay);
        }

        foreach (var partition in partitions)
        {
            Open.Enqueue(await ScopeSnapshot.OpenAsync(store, partition));
        }

        var revisions = Open.ToDictionary(one => one.Id, one => one.Reader.Number);
        var later = new List<ScopeSnapshot>();
        try
        {
            foreach (var partition in partitions)
            {
                later.Add(await ScopeSnapshot.OpenAsync(store, partition));
            }

            var wasPaused = pause is not null && !(await store.AskNodesAsync("resume", id)).Any();
            if (!wasPaused && later.SkipLast(1).Any(one => one.Reader.Number != revisions[one.Id]))
            {
                return false;
            }

            foreach (var (first, second) in Open.Zip(later))
            {
                var accepted = await ReadAsync(first);
                if (
                    accepted.Exists(one => one.Last.Revision > revisions[one.Source])
                    || !accepted.SequenceEqual(await ReadAsync(second))
                )
                {
                    return false;
                }

                accepted.ForEach(one => _accepted[(one.Source, first.Id)] = one.Last);
            }
        }
        finally
        {
            later.ForEach(one => one.Dispose());
        }

        // An event can be the first record of a partition.
        return partitions.SequenceEqual(await store.ListPartitionsAsync());

        ValueTask<List<(PartitionId Source, CommitOrder Last)>> ReadAsync(ScopeSnapshot snapshot) =>
            snapshot.AcceptedAsync().Where(one => revisions.ContainsKey(one.Source)).ToListAsync();
    }
}
