using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Keeps records in step with events that an import adds or an erasure deletes.</summary>
internal interface IEventRecords : IPlugin
{
    /// <summary>Returns a system key that an event will write and another owner can have, or null.</summary>
    byte[]? SharedKeyOf(EventRecord record) => null;

    /// <summary>Adds the records of an imported event that had not left its outbox.</summary>
    void Deliver(Commit commit, OutboxTarget target, EventRecord record) { }

    /// <summary>Returns the form in which an import stores an event.</summary>
    (OutboxTarget Target, EventRecord Record) Import(OutboxTarget target, EventRecord record) =>
        (target, record);

    /// <summary>Deletes the records that point to an erased event.</summary>
    void Erase(Commit commit, OutboxTarget target, PendingEvent stored) { }

    /// <summary>Answers the sender of an event from another app, because the event's app is deleted.</summary>
    void Abandon(
        Commit commit,
        PartitionId at,
        EventQuery lane,
        EventPosition position,
        EventRecord record
    ) { }
}
