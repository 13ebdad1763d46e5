using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Finds out whether the late ordered messages of a commit have arrived. Thread-safe.</summary>
/// <remarks>
/// An outage can last long, so a local partition has only its last late commit in memory, and its outbox
/// decides. A commit of another node is remembered while its events wait on this node.
/// </remarks>
internal sealed class LateSends(BackgroundTasks tasks, IStorageEngine engine, IOutboxPeers? peers)
{
    private const int PageMax = 16;

    /// <summary>Longest time for which an event keeps its slot while another node is asked.</summary>
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromMilliseconds(250);

    private static readonly EventQuery Query = new(string.Empty, EventState.Outbox);

    private readonly Lock _lock = new();
    private readonly Dictionary<PartitionId, LateSource> _sources = [];
    private readonly HashSet<(PartitionId Source, ulong Revision)> _remote = [];
    private volatile bool _isEmpty = true;

    public bool IsEmpty => _isEmpty;

    /// <summary>Adds a commit of a local partition.</summary>
    /// <param name="source">The partition.</param>
    /// <param name="revision">The commit.</param>
    /// <param name="patience">Time for which callers wait, from the partition's first late commit on.</param>
    public void Add(PartitionId source, ulong revision, TimeSpan patience)
    {
        using var locked = _lock.EnterScope();
        var late = _sources.GetValueOrDefault(source, new(revision, tasks.Timestamp, patience));
        _sources[source] = late with
        {
            Revision = Math.Max(late.Revision, revision),
            Patience = patience,
        };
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
        if (_sources.TryGetValue(source, out var late) && late.Revision <= revision)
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

        using var locked = _lock.EnterScope();
        return _remote.Contains((source, revision))
            || (_sources.TryGetValue(source, out var late) && revision <= late.Revision);
    }

    /// <summary>Returns the time for which callers still wait. Zero or less if they do not.</summary>
    public TimeSpan PatienceOf(PartitionId source)
    {
        using var locked = _lock.EnterScope();
        return _sources.TryGetValue(source, out var late)
            ? late.Patience - tasks.Elapsed(late.Since)
            : default;
    }

    /// <summary>Returns whether a commit is known to have no ordered message in its outbox.</summary>
    public async ValueTask<bool> HasArrivedAsync(PartitionId source, ulong revision)
    {
        if (peers?.HasOpened(source) != false)
        {
            return await CheckAsync(source, revision, isLocal: true);
        }

        // A later answer still removes the commit.
        var asking = CheckAsync(source, revision, isLocal: false);
        tasks.Start(() => asking);
        return await asking.EndsWithinAsync(AnswerTimeout, tasks.Delays) && await asking;
    }

    private async Task<bool> CheckAsync(PartitionId source, ulong revision, bool isLocal)
    {
        var hasArrived = isLocal
            ? await HasLeftOutboxAsync(source, revision)
            : await peers!.WaitForDeliveryAsync(source, revision);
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
                await engine.ReadEventsAsync(source, Query, after, PageMax, default)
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

    private readonly record struct LateSource(ulong Revision, long Since, TimeSpan Patience);
}
