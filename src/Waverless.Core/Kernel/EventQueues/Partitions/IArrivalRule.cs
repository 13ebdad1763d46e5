using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Stores the records that accompany an event from another partition. Thread-safe.</summary>
internal interface IArrivalRule : IPlugin
{
    /// <summary>Called on the sender's node after an event was added to a delivery.</summary>
    /// <param name="delivery">The delivery.</param>
    /// <param name="target">Target of the event. This node can lack its function.</param>
    /// <param name="record">The event.</param>
    /// <param name="mayRepeat">Whether the target may have the event. It then skips only the event.</param>
    void Prepare(Delivery delivery, OutboxTarget target, EventRecord record, bool mayRepeat);
}

/// <summary>The commits with which an outbox passes events to one partition.</summary>
internal sealed class Delivery(PartitionId source)
{
    public PartitionId Source => source;

    /// <summary>The commit that stores the events.</summary>
    public Commit Commit { get; } = new();

    /// <summary>Commits that are tried first. A failure does not stop the delivery.</summary>
    public List<Commit> Preceding { get; } = [];

    /// <summary>Logs the delivery's first warning after the events are stored. Null for none.</summary>
    public Action<ILogger>? Warning { get; set; }
}
