using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Events;

/// <summary>Creates the invocations that run events.</summary>
internal static class EventInvocation
{
    /// <summary>Creates the invocation for an event or a batch of events.</summary>
    /// <param name="id">Id of the invocation.</param>
    /// <param name="function">Function to run.</param>
    /// <param name="home">Partition of the event.</param>
    /// <param name="pending">The event, or the first event of the batch.</param>
    /// <param name="deadline">Deadline of the invocation.</param>
    /// <param name="batch">Events that share the invocation. Null if the event runs alone.</param>
    public static Invocation Of(
        ulong id,
        DeployedFunction function,
        PartitionId home,
        PendingEvent pending,
        Deadline deadline,
        EventBatch? batch = null
    )
    {
        var record = pending.Record;
        var isOfKey = record.Kind.IsKeyChange();
        return new Invocation
        {
            Id = id,
            Address = function.Address,
            App = function.App,
            Function = function.Manifest,
            FunctionIndex = function.Index,
            Home = home.Epoch == 0 ? function.App.Partitions.IdOf(home.Number) : home,
            PartitionKey = WorkKeys.Of(function, record) is { } key
                ? PartitionKeyText.Normalize(key)
                : null,
            Trigger = record.Kind.ToTrigger(),
            Payload = Payload.From(isOfKey ? record.LocalKey : record.Payload),
            Deadline = deadline,
            Event = record,
            EventId = pending.Id,
            Attempt = record.Attempt + 1,
            Batch = batch,
            Run = pending.Run,
            Permit = pending.Permit,
            Cascade = batch is null
                ? record.Cascade
                : record.Cascade with
                {
                    Depth = batch.Pending.Max(e => e.Record.Cascade.Depth),
                },
            Context = ContextOf(pending, batch),
            HasOwnPriority =
                record.Context.Priority != pending.Position.Priority
                && !record.Has(EventTraits.Addressed),
        };
    }

    // A batch passes on a value only if all of its events have it.
    private static WorkContext ContextOf(PendingEvent first, EventBatch? batch)
    {
        var key = first.Record.FairnessKey;
        var priority = first.Position.Priority;
        var baggage = first.Record.Context.Baggage;
        for (var index = 0; index < batch?.Pending.Count; index++)
        {
            var other = batch.Pending[index];
            baggage = baggage.Intersect(other.Record.Context.Baggage);
            key = other.Record.FairnessKey == key ? key : null;
            priority =
                other.Position.Priority == priority ? priority : EventPosition.NormalPriority;
        }

        return first.Record.Context with
        {
            FairnessKey = key,
            IsKeyImplied = key is not null && !first.Record.Context.HasNamedKey,
            Priority = priority,
            Baggage = baggage,
        };
    }
}
