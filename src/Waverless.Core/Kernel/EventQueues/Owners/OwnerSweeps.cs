using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Removes the waiting events of owners that have ended. Thread-safe.</summary>
/// <remarks>
/// An event that both sweeps of a request miss, for example in an outbox, ends when it would start.
/// </remarks>
internal sealed class OwnerSweeps(EventParts parts, EventQueues queues, EventOwners owners)
{
    private const int RequestsMax = 65_536;
    private const int AttemptsMax = 3;
    private static readonly LaneReadLimit Page = new(64, 1024 * 1024);

    private readonly Lock _lock = new();

    // The requests that share the next pass over their lanes. Null while no pass is running.
    private List<(PartitionId From, ulong Revision, SweepRequest Request)>? _next;

    /// <summary>Starts the sweeps that a commit requests.</summary>
    public void OnCommitted(PartitionId partition, ulong revision, Commit commit)
    {
        for (var reader = commit.Read(); commit.HasDeadlines && reader.TryRead(out var operation); )
        {
            if (operation is { Tag: CommitTag.PutFor, Area: KeyArea.System })
            {
                Start(SweepRequest.Of(operation.Key, operation.Value), partition, revision);
            }
        }
    }

    /// <summary>Starts a sweep when the commit with the given revision is durable. Ignores null.</summary>
    public void Start(SweepRequest? request, PartitionId partition, ulong revision)
    {
        if (request is null)
        {
            return;
        }

        using var locked = _lock.EnterScope();
        if (_next is null)
        {
            _next = [];
            parts.Tasks.Start(RunAllAsync);
        }

        if (_next.Count < RequestsMax)
        {
            _next.Add((partition, revision, request));
        }
    }

    /// <summary>Sweeps the lanes of this node, and passes the requests on to other nodes.</summary>
    /// <exception cref="StorageException">The store is closed or failed.</exception>
    public async Task RunAsync(params SweepRequest[] requests)
    {
        foreach (var group in requests.GroupBy(request => request with { Owner = "" }))
        {
            var (where, names) = (group.Key, group.Select(request => request.Owner).ToHashSet());
            var count = parts.Catalog.Current.Apps.GetValueOrDefault(where.App)?.Partitions.Count;
            foreach (
                var number in where.Partition < 0
                    ? Enumerable.Range(0, count ?? 1)
                    : [where.Partition]
            )
            {
                var partition = new PartitionId(where.App, number);
                if (
                    !parts.IsLocal(partition)
                    && where is { Function: not "" } or { Partition: SweepRequest.AllNodes }
                )
                {
                    var commit = new Commit();
                    group.ToList().ForEach(one => (one with { Partition = number }).AddTo(commit));
                    commit.Stamp(default, parts.NowMs, 0);
                    await parts.Engine.CommitAsync(partition, commit, CancellationToken.None);
                }

                var lanes = queues.Find(partition)?.Lanes.Where(lane => IsOf(lane, where)) ?? [];
                foreach (var lane in lanes.OrderBy(lane => lane.Function, StringComparer.Ordinal))
                {
                    await SweepAsync(lane, where, one => owners.IsOfAny(one, names));
                }
            }
        }
    }

    private async Task RunAllAsync()
    {
        while (Take() is [_, ..] taken)
        {
            foreach (var app in taken.GroupBy(one => one.Request.App))
            {
                try
                {
                    if (parts.Engine is IEarlyEvents { AnnouncesEarly: true } early)
                    {
                        foreach (var (from, revision, _) in app)
                        {
                            await early.ConfirmAsync(from, revision, parts.Stopping);
                        }
                    }

                    await RunAsync([.. app.Select(one => one.Request).Distinct()]);
                    parts.Tasks.Health.Clear(QueueWork.Sweep, app.Key);
                }
                catch (Exception failure) when (failure is not OutOfMemoryException)
                {
                    parts.Tasks.Health.Fail(QueueWork.Sweep, app.Key, failure.Message);
                }
            }
        }

        List<(PartitionId From, ulong Revision, SweepRequest Request)>? Take()
        {
            using var locked = _lock.EnterScope();
            return Interlocked.Exchange(ref _next, _next is [] ? null : []);
        }
    }

    private bool IsOf(FunctionLane lane, SweepRequest where) =>
        where.Function is ""
            ? lane.State.Spill.HasSeenFindable
            : parts.Catalog.Current.CurrentOf(lane.Address)
                == parts.Catalog.Current.CurrentOf(new(where.App, where.Function));

    private async Task SweepAsync(
        FunctionLane lane,
        SweepRequest where,
        Predicate<PendingEvent> isOwned
    )
    {
        var (found, hasSpilled) = lane.Queue.Use(
            lane,
            state =>
                (
                    state.Events.Tracked.All.ToList(),
                    where.Function is ""
                        ? state.Spill.MayHaveSpilledFindable
                        : state.Index.Ranges.Count > 0
                )
        );
        found = found?.FindAll(isOwned) ?? [];
        var isDone = where.Revision > 0 && found.Count > 0;
        await RemoveAsync(lane, found);
        foreach (var (first, last) in new[] { (EventPosition.NormalPriority, 255), ((byte)0, 127) })
        {
            isDone =
                isDone
                || (
                    where.DueMs > 0 && await ScanAsync(EventState.Delayed, where.DueMs, first, last)
                )
                || (hasSpilled && await ScanAsync(EventState.Ready, 0, first, last));
        }

        // Reads a range of priorities. Returns whether it contains the owner's only event.
        async Task<bool> ScanAsync(EventState state, long dueMs, byte first, int last)
        {
            var after = new EventPosition(dueMs, first, 0, 0);
            while (after.DueMs == dueMs && after.Priority <= last && !lane.State.IsStopped)
            {
                if (after.Revision < where.Revision)
                {
                    after = after with { Revision = where.Revision - 1, Ordinal = int.MaxValue };
                }

                var page = await parts.Records.ReadAsync(
                    lane.Partition.Id,
                    lane.Function,
                    state,
                    after,
                    Page,
                    default
                );
                var owned = page.Events.FindAll(isOwned);
                await RemoveAsync(lane, owned);
                var isOnly = where.Revision > 0 && owned.Count > 0;
                if (isOnly || page.IsLast)
                {
                    return isOnly;
                }

                after = page.Last;
                await Task.Yield();
            }

            return false;
        }
    }

    private async Task RemoveAsync(FunctionLane lane, List<PendingEvent> events)
    {
        foreach (var chunk in events.Chunk(Page.Events))
        {
            for (var attempt = 0; attempt < AttemptsMax && !lane.Partition.IsHeld; attempt++)
            {
                var (commit, ended) = (new Commit(), new List<PendingEvent>());
                foreach (var pending in chunk)
                {
                    // An event that starts after these two checks also finds that its owner has ended.
                    if (
                        await owners.FindEndAsync(lane, pending) is { } end
                        && lane.Queue.Use(lane, state => state.IsWaiting(pending))
                    )
                    {
                        commit.Append(end);
                        ended.Add(pending);
                    }
                }

                if (ended is [] || await parts.Records.CommitAsync(lane.Partition.Id, commit))
                {
                    ended.ForEach(lane.Remove);
                    break;
                }
            }
        }
    }
}
