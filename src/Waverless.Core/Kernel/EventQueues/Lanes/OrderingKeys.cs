using System.Runtime.InteropServices;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>The ordering keys in use in a lane. Not thread-safe.</summary>
internal sealed class OrderingKeys
{
    private readonly Dictionary<KvKey, KeyChain> _chains = [];

    public int Count => _chains.Count;

    /// <summary>Returns the chain of an event's ordering key. Null if the key is not in use.</summary>
    public KeyChain? Find(PendingEvent pending) =>
        pending.Chain
        ?? (
            pending.IsOrdered && _chains.TryGetValue(pending.OrderingKey, out var chain)
                ? chain
                : null
        );

    public KeyChain? Find(KvKey key) => _chains.GetValueOrDefault(key);

    public KeyChain Open(PendingEvent pending) =>
        pending.Chain ??= CollectionsMarshal.GetValueRefOrAddDefault(
            _chains,
            pending.OrderingKey,
            out _
        ) ??= new(pending.OrderingKey);

    public void Remove(KeyChain chain) => _chains.Remove(chain.Key);
}

/// <summary>The events of a lane that wait for one ordering key, in commit order.</summary>
internal sealed class KeyChain(KvKey key)
{
    private PriorityQueue<PendingEvent, CommitOrder>? _waiting;
    private RareState? _rare;

    public KvKey Key => key;

    /// <summary>Whether a ready, running or postponed event holds the key.</summary>
    public bool IsHeld { get; set; }

    /// <summary>Position of the event that holds the key, while <see cref="IsHeld"/> is true.</summary>
    public CommitOrder Holder { get; set; }

    /// <summary>Whether the event that holds the key is ready.</summary>
    public bool IsReady { get; set; }

    /// <summary>
    /// The key's events that were left on disk, one range per share. Null if there are none.
    /// </summary>
    public List<SpilledRange>? Ranges
    {
        get => _rare?.Ranges;
        set => RareFor(value)?.Ranges = value;
    }

    /// <summary>Whether the event that holds the key receives the later events while it runs.</summary>
    public bool IsWatched { get; set; }

    /// <summary>Called once when a further event begins to wait.</summary>
    public Action? Watcher
    {
        get => _rare?.Watcher;
        set => RareFor(value)?.Watcher = value;
    }

    /// <summary>The event that became ready last.</summary>
    public PendingEvent? Head { get; set; }

    /// <summary>Number of cancellations and terminations of a receiver. No pause holds their key.</summary>
    public int Stops => _rare?.Stops ?? 0;

    public int Terminations => _rare?.Terminations ?? 0;

    /// <summary>Counts an event that arrives (1) or ends (-1). Returns whether it is a stop.</summary>
    public bool CountStop(EventRecord record, int change)
    {
        if (!record.Has(EventTraits.Stops))
        {
            return false;
        }

        _rare ??= new();
        _rare.Stops = Math.Max(0, Stops + change);
        _rare.Terminations = Math.Clamp(
            Terminations + (record.Has(EventTraits.Terminates) ? change : 0),
            0,
            Stops
        );
        return true;
    }

    /// <summary>Number of waiting events in memory.</summary>
    public int Count => _waiting?.Count ?? 0;

    public PendingEvent? First => Count > 0 ? _waiting!.Peek() : null;

    public IEnumerable<PendingEvent> Waiting =>
        _waiting?.UnorderedItems.OrderBy(item => item.Priority).Select(item => item.Element) ?? [];

    public SpilledRange? RangeOf(LaneShare share)
    {
        foreach (var range in CollectionsMarshal.AsSpan(Ranges))
        {
            if (range.Share == share)
            {
                return range;
            }
        }

        return null;
    }

    public void Enqueue(PendingEvent pending)
    {
        (_waiting ??= new()).Enqueue(pending, pending.Order);
        Watcher?.Invoke();
        Watcher = null;
    }

    public void Remove(PendingEvent pending) => _waiting!.Remove(pending, out _, out _);

    public PendingEvent Dequeue() => _waiting!.Dequeue();

    private RareState? RareFor(object? value)
    {
        if (value is not null)
        {
            _rare ??= new();
        }

        return _rare;
    }

    /// <summary>The state that most keys never have.</summary>
    private sealed class RareState
    {
        public List<SpilledRange>? Ranges;
        public Action? Watcher;
        public int Stops;
        public int Terminations;
    }
}
