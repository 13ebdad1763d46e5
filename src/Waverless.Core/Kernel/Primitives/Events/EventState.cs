namespace Waverless.Events;

/// <summary>State of an event record. The values are part of the disk format.</summary>
public enum EventState : byte
{
    /// <summary>The event can run.</summary>
    Ready = 1,

    /// <summary>
    /// The event is retried at its due time. Until then, it blocks later events with the same ordering
    /// key.
    /// </summary>
    Due = 2,

    /// <summary>The event is a dead letter: it has no attempts left.</summary>
    Dead = 3,

    /// <summary>The event is waiting to be sent to another partition.</summary>
    Outbox = 4,

    /// <summary>The event is a message that must not run before its due time.</summary>
    Delayed = 5,
}
