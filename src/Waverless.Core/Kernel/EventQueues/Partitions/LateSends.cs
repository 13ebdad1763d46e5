using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Finds out whether the late ordered messages of a commit have arrived. Thread-safe.</summary>
/// <remarks>
/// An outage can last long, so a local partition has only its last late commit in memory, and its outbox
/// decides. A commit of another node is remembered until its owner confirms the delivery.
/// </remarks>
internal sealed class LateSends
{
    private const int PageMax = 16;

    /// <summary>Longest time for which an event keeps its slot while another node is asked.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(250);

    /// <summary>Shortest time between two checks of the entries for which nothing may be waiting.</summary>
    private static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(10);

    private static readonly EventQuery Query = new(string.Empty, EventState.Outbox);

    private readonly BackgroundTasks _tasks;
    private readonly IStorageEngine _engine;
    private readonly IOutboxPeers? _peers;
    private readonly Lock _lock = new();
    private readonly Dictionary<PartitionId, ulong> _sources = [];
    private readonly HashSet<(PartitionId Source, ulong Revision)> _remote = [];
    private volatile bool _isEmpty = true;
    private long _sweptAt;
    private bool _isSweeping;

    public LateSends(BackgroundTasks tasks, IStorageEngine engine, IOutboxPeers? peers)
    {
        _tasks = tasks;
        _engine = engine;
        _peers = peers;
        _sweptAt = tasks.Timestamp;
        Keys = new(SweepIfDue);
    }

    public bool IsEmpty => _isEmpty;

    public LateKeys Keys { get; }

    /// <summary>Adds a commit of a local partition.</summary>
    public void Add(PartitionId source, ulong revision)
    {
        using var locked = _lock.EnterScope();
        _sources[source] = Math.Max(_sources.GetValueOrDefault(source), revision);
        _isEmpty = false;
    }

    /// <summary>Adds a commit whose owner, another node, has not confirmed the delivery.</summary>
    public void AddRemote(PartitionId source, ulong revision)
    {
        using var locked = _lock.EnterScope();
        _remote.Add((source, revision));
        _isEmpty = false;
    }

    /// <summary>Records that the outbox of a partition has no events up to a revision.</summary>
    public void Drained(PartitionId source, ulong revision)
    {
        if (_isEmpty)
        {
            return;
        }

        using var locked = _lock.EnterScope();
        if (_sources.TryGetValue(source, out var late) && late <= revision)
        {
            _sources.Remove(source);
            _isEmpty = _sources.Count + _remote.Count == 0;
        }
    }

    /// <summary>Returns whether a commit can be late. Reads nothing.</summary>
    public bool MayContain(PartitionId source, ulong revision)
    {
        if (_isEmpty)
        {
            return false;
        }

        SweepIfDue();
        using var locked = _lock.EnterScope();
        return _remote.Contains((source, revision))
            || (_sources.TryGetValue(source, out var late) && revision <= late);
    }

    /// <summary>Returns whether the messages of a route have arrived, and then forgets their keys.</summary>
    public async ValueTask<bool> HasArrivedAsync(LateRoute route)
    {
        var hasArrived = await HasArrivedAsync(route.Source, route.Revision);
        if (hasArrived)
        {
            Keys.Remove(route);
        }

        return hasArrived;
    }

    /// <summary>Returns whether a commit is known to have no ordered message in its outbox.</summary>
    public async ValueTask<bool> HasArrivedAsync(PartitionId source, ulong revision)
    {
        if (_peers?.HasOpened(source) != false)
        {
            return await CheckAsync(source, revision, isLocal: true);
        }

        // A later answer still removes the commit.
        var asking = CheckAsync(source, revision, isLocal: false);
        _tasks.Start(() => asking);
        return await asking.EndsWithinAsync(AnswerTimeout, _tasks.Delays) && await asking;
    }

    private void SweepIfDue()
    {
        lock (_lock)
        {
            if (_isSweeping || _tasks.Elapsed(_sweptAt) < SweepInterval)
            {
                return;
            }

            _isSweeping = true;
        }

        _tasks.Start(SweepAsync);
    }

    private async Task SweepAsync()
    {
        List<(PartitionId Source, ulong Revision)> remote;
        lock (_lock)
        {
            remote = [.. _remote];
        }

        try
        {
            foreach (var commits in remote.GroupBy(one => one.Source, one => one.Revision))
            {
                foreach (var revision in commits.Order())
                {
                    if (!await HasArrivedAsync(commits.Key, revision))
                    {
                        break;
                    }
                }
            }

            foreach (var route in Keys.ListRoutes())
            {
                await HasArrivedAsync(route);
            }
        }
        finally
        {
            lock (_lock)
            {
                _sweptAt = _tasks.Timestamp;
                _isSweeping = false;
            }
        }
    }

    private async Task<bool> CheckAsync(PartitionId source, ulong revision, bool isLocal)
    {
        var hasArrived = isLocal
            ? await HasLeftOutboxAsync(source, revision)
            : await _peers!.WaitForDeliveryAsync(source, revision);
        if (hasArrived)
        {
            using var locked = _lock.EnterScope();
            _remote.Remove((source, revision));
            _isEmpty = _sources.Count + _remote.Count == 0;
        }

        return hasArrived;
    }

    private async ValueTask<bool> HasLeftOutboxAsync(PartitionId source, ulong revision)
    {
        try
        {
            var after = new CommitOrder(revision, 0).Before(0);
            while (
                await _engine.ReadEventsAsync(source, Query, after, PageMax, default)
                    is [.., var last] page
            )
            {
                if (page.Any(item => item.Position.Revision == revision && IsOrderedSend(item)))
                {
                    return false;
                }

                if (last.Position.Revision > revision)
                {
                    break;
                }

                after = last.Position;
            }

            return true;
        }
        catch (StorageException)
        {
            // The outbox reports the failure.
            return false;
        }
    }

    private static bool IsOrderedSend(StoredEvent item) =>
        EventRecord.Decode(item.Record.Span) is { Source: null } record && record.IsOrderedMessage;
}
