using System.ComponentModel;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Selects stored event records.</summary>
/// <param name="Function">
/// Name of the function within the partition's app. Empty for the outbox.
/// </param>
/// <param name="State">State of the records.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct EventQuery(string Function, EventState State)
{
    /// <summary>
    /// Size in bytes at which a page ends. The page includes the record that reaches this size, so
    /// it can be larger by up to one record.
    /// </summary>
    /// <value>Default: 4 MiB.</value>
    public int BytesMax { get; init; } = 4 * 1024 * 1024;

    /// <summary>Returns whether a page contains the last records of the query.</summary>
    internal bool IsLast(IReadOnlyList<StoredEvent> page, int limit)
    {
        if (page.Count >= limit)
        {
            return false;
        }

        var bytes = 0L;
        for (var index = 0; index < page.Count; index++)
        {
            bytes += page[index].Record.Length;
        }

        return bytes < BytesMax;
    }
}

/// <summary>An event record that was read from the store. The object owns its memory.</summary>
/// <param name="Position">Position of the record in the store.</param>
/// <param name="Record">The encoded <see cref="EventRecord"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct StoredEvent(EventPosition Position, ReadOnlyMemory<byte> Record)
{
    /// <summary>Target of a record in the outbox. Null for records in all other states.</summary>
    public OutboxTarget? Target { get; init; }
}

/// <summary>The partition and function to which an event in the outbox is sent.</summary>
/// <param name="Partition">Partition that receives the event.</param>
/// <param name="Function">Name of the function within that partition's app.</param>
/// <param name="State">State of the event in that partition: ready, delayed or dead.</param>
/// <param name="DueMs">Due time in Unix milliseconds. 0 unless the event is delayed.</param>
/// <param name="Priority">Priority of the event. Events with priority 0 run first.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct OutboxTarget(
    PartitionId Partition,
    string Function,
    EventState State,
    long DueMs,
    byte Priority
)
{
    /// <summary>
    /// Idempotency record that prevents the target from storing the event twice. Null if the event
    /// has none.
    /// </summary>
    public EventOnce? Once { get; init; }
}
