using System.Collections.Concurrent;

namespace Waverless.Events;

/// <summary>Tracks the parked events of a node. Thread-safe.</summary>
/// <remarks>
/// A parked event has no attempts left. It blocks its ordering key until a user replays or drops
/// the event. The event is stored with a due time in the distant future, so the key stays blocked
/// after a restart.
/// </remarks>
internal sealed class ParkedEvents(int countMax)
{
    /// <summary>Due time of parked events: the last millisecond of the year 9999.</summary>
    public const long DueMs = 253_402_300_799_999;

    private readonly ConcurrentDictionary<DeadLetterId, (FunctionLane, PendingEvent)> _parked =
        new();

    /// <summary>All parked events of the node.</summary>
    public IEnumerable<(DeadLetterId Id, FunctionLane Lane, PendingEvent Pending)> All =>
        _parked.Select(item => (item.Key, item.Value.Item1, item.Value.Item2));

    public int Count => _parked.Count;

    public bool HasRoom(FunctionLane lane) =>
        _parked.Count < countMax || All.Count(item => item.Lane == lane) < countMax;

    public void Add(FunctionLane lane, PendingEvent pending) =>
        _parked[IdOf(lane, pending)] = (lane, pending);

    public bool TryFind(
        DeadLetterId id,
        [System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out FunctionLane lane,
        [System.Diagnostics.CodeAnalysis.MaybeNullWhen(false)] out PendingEvent pending
    )
    {
        var found = _parked.TryGetValue(id, out var item);
        (lane, pending) = item;
        return found;
    }

    /// <summary>Returns a parked event with its payload. Null if there is none.</summary>
    /// <exception cref="Kv.StorageException">The store is closed or failed.</exception>
    public async ValueTask<DeadLetter?> ReadAsync(DeadLetterId id, CancellationToken ct) =>
        TryFind(id, out var lane, out var pending)
        && await lane.Reader.ReadRecordAsync(pending, ct) is { } record
            ? new(id, record, IsParked: true)
            : null;

    public void Remove(DeadLetterId id) => _parked.TryRemove(id, out _);

    /// <summary>Removes the parked events of a partition.</summary>
    public void RemoveAll(Kv.PartitionId partition)
    {
        foreach (var id in _parked.Keys.Where(id => id.Partition == partition))
        {
            Remove(id);
        }
    }

    private static DeadLetterId IdOf(FunctionLane lane, PendingEvent pending) =>
        DeadLetterId.Of(lane.Partition.Id, lane.Function, pending.Position);
}
