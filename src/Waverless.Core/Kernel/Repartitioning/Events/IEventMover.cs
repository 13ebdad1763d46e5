using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Takes part in the forwarding of stored events to their partitions.</summary>
internal interface IEventMover : IPlugin
{
    /// <summary>Called before the events of a paused partition are forwarded.</summary>
    /// <param name="events">The partition.</param>
    /// <param name="fence">Revision number of the partition's fence. Later events stay.</param>
    /// <param name="epoch">Epoch of the current layout.</param>
    Task BeginAsync(EventForwarding events, ulong fence, uint epoch) => Task.CompletedTask;

    /// <summary>Called after the due and ready events of a paused partition were forwarded.</summary>
    Task EndAsync(EventForwarding events, ulong fence) => Task.CompletedTask;

    /// <summary>Can replace the record of an event before its partition is determined.</summary>
    ValueTask ReadAsync(EventForwarding events, EventMove move) => default;

    /// <summary>Can change an event for the next layout.</summary>
    void Adapt(EventForwarding events, EventMove move) { }

    /// <summary>Moves or deletes the records of an event with the commit that forwards the event.</summary>
    ValueTask AppendAsync(EventForwarding events, EventMove move, Commit commit) => default;
}

/// <summary>A stored event, and the form in which it is forwarded.</summary>
internal sealed class EventMove(string function, PendingEvent stored, bool isPaused)
{
    public string Function => function;

    public PendingEvent Stored { get; } = stored;

    /// <summary>False if the event was found misplaced when it was about to run.</summary>
    public bool IsPaused => isPaused;

    public int Partition { get; set; }

    public EventRecord Record { get; set; } = stored.Record;

    public (EventState State, long DueMs, byte Priority) Arrival { get; set; } =
        (stored.State, stored.Position.DueMs, stored.Position.Priority);

    /// <summary>Whether the event is stored again even if it stays in its partition.</summary>
    public bool ChangesKey { get; set; }
}
