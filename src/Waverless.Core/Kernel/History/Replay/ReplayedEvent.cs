using System.Buffers;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>
/// Recreates the event that started an invocation, in order to repeat the invocation. The recreated
/// event is not in the store, so running it does not complete any stored event.
/// </summary>
internal static class ReplayedEvent
{
    /// <summary>
    /// Recreates the event that started a recorded invocation, with the given input. Returns null if no
    /// event started the invocation.
    /// </summary>
    public static PendingEvent? Of(HistoryEntry entry, Payload input, PartitionId home)
    {
        if (entry.Cause.Event is not { } source || KindOf(entry.Trigger) is not { } kind)
        {
            return null;
        }

        var isOfKey = entry.Trigger.IsKeyTrigger();
        var bytes = input.Bytes.ToArray();
        var record = new EventRecord
        {
            Kind = kind,
            CreatedMs = entry.StartedMicros / 1_000,
            KeyRevision = isOfKey ? source.Revision : 0,
            Key =
                isOfKey ? StoredKeyOf(entry, bytes)
                : kind == EventKind.Timer ? entry.Cause.Key
                : default,
            Payload = isOfKey ? default : bytes,
            OrderingKey = kind == EventKind.Message ? entry.Cause.Key : default,
            Source = source,
            Context = entry.Context,
        };
        return new PendingEvent(home, default, EventState.Ready, record);
    }

    // The input of a tenant's event lacks the prefix of the tenant.
    private static ReadOnlyMemory<byte> StoredKeyOf(HistoryEntry entry, byte[] input) =>
        TenantKeys.Local(entry.Cause.Key, entry.Context.Baggage.Tenant).Span.SequenceEqual(input)
            ? entry.Cause.Key
            : input;

    private static EventKind? KindOf(TriggerKind trigger) =>
        trigger switch
        {
            TriggerKind.KeySet => EventKind.KeySet,
            TriggerKind.KeyDelete => EventKind.KeyDelete,
            TriggerKind.KeyExpired => EventKind.KeyExpired,
            TriggerKind.Message => EventKind.Message,
            TriggerKind.Timer => EventKind.Timer,
            _ => null,
        };
}
