using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Repartitioning;

/// <summary>Keeps records in step with events that are exported, imported or erased.</summary>
internal interface IEventRecords : IPlugin
{
    /// <summary>Returns the records whose tenant only their events show, as they are exported.</summary>
    IAsyncEnumerable<KvEntry> FindUnclaimedAsync(
        IScopeReader scope,
        string tenant,
        CatalogSnapshot catalog
    ) => AsyncEnumerable.Empty<KvEntry>();

    /// <summary>Returns a system key that an event will write and another owner can have, or null.</summary>
    byte[]? SharedKeyOf(EventRecord record) => null;

    /// <summary>Adds the records of an imported event that had not left its outbox.</summary>
    void Deliver(Commit commit, OutboxTarget target, EventRecord record) { }

    /// <summary>Returns the form in which an import stores an event.</summary>
    (OutboxTarget Target, EventRecord Record) Import(OutboxTarget target, EventRecord record) =>
        (target, record);

    /// <summary>Deletes the records that point to an erased event.</summary>
    void Erase(Commit commit, OutboxTarget target, PendingEvent stored) { }

    /// <summary>Answers the sender of a foreign event, because the event's app is deleted.</summary>
    void Abandon(
        Commit commit,
        PartitionId at,
        EventQuery lane,
        EventPosition position,
        EventRecord record
    ) { }
}

/// <summary>The snapshot of a partition that an export or an erasure reads.</summary>
internal interface IScopeReader
{
    PartitionId Id { get; }

    IAsyncEnumerable<KvEntry> ScanAsync(KvRange range, KeyArea area = KeyArea.System);

    /// <summary>Returns the events of the scope, and passes all others to a callback.</summary>
    IAsyncEnumerable<PendingEvent> EventsAsync(Action<PendingEvent> skipped);

    /// <summary>Reports to the user that records of the scope may have been left out.</summary>
    void ReportMissing(string reason);
}
