using System.Collections.Concurrent;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Contains the events of one partition in memory: a queue (lane) for each function, and the
/// completed events whose records are not deleted yet.
/// </summary>
internal sealed class PartitionInbox : IDisposable
{
    private readonly ConcurrentDictionary<string, FunctionLane> _lanes = new(
        StringComparer.Ordinal
    );
    private readonly FunctionQueues _functions;
    private volatile bool _isDisposed;

    public PartitionInbox(PartitionId id, FunctionQueues functions, EventParts parts)
    {
        Partition = new(id, parts);
        _functions = functions;
        Completions = new CompletionBuffer(Partition, parts);
        Held = parts.Catalog.Plugins.Find<IEventHolder>()?.Open(Partition, Precedes);
    }

    public OwnedPartition Partition { get; }

    public PartitionId Id => Partition.Id;

    public CompletionBuffer Completions { get; }

    /// <summary>Whether no event of the partition is running.</summary>
    public bool IsIdle => _lanes.Values.All(lane => lane.IsIdle);

    public IEnumerable<FunctionLane> Lanes => _lanes.Values;

    /// <summary>Null if the node has no <see cref="IEventHolder"/>.</summary>
    public IPartitionHolder? Held { get; }

    public FunctionLane? FindLane(string function) => _lanes.GetValueOrDefault(function);

    public FunctionLane Lane(string function) =>
        _lanes.TryGetValue(function, out var lane) ? lane : AddLane(function);

    /// <summary>Returns the lane of a function. Allocates no string if the lane exists.</summary>
    public FunctionLane Lane(ReadOnlySpan<byte> function)
    {
        Span<char> name = stackalloc char[256];
        if (
            System.Text.Encoding.UTF8.TryGetChars(function, name, out var length)
            && _lanes
                .GetAlternateLookup<ReadOnlySpan<char>>()
                .TryGetValue(name[..length], out var lane)
        )
        {
            return lane;
        }

        return Lane(System.Text.Encoding.UTF8.GetString(function));
    }

    /// <summary>Stops the timers of the inbox and its lanes.</summary>
    public void Dispose()
    {
        Completions.Dispose();
        Held?.Dispose();
        Partition.Ownership.Dispose();
        _isDisposed = true;
        foreach (var lane in _lanes.Values)
        {
            _functions.RemoveLane(lane);
        }
    }

    private bool Precedes(string function, PendingEvent other) =>
        FindLane(function) is { } lane && lane.Queue.Precedes(lane, other);

    private FunctionLane AddLane(string function)
    {
        var created = _functions.AddLane(Partition, function, Completions, Held);
        var lane = _lanes.GetOrAdd(function, created);
        if (lane != created || _isDisposed)
        {
            _functions.RemoveLane(created);
        }

        return lane;
    }
}
