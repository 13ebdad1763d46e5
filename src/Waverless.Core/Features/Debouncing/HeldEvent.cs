using System.Text;
using Waverless.Apps;
using Waverless.Events;
using Waverless.Flow;

namespace Waverless.Debouncing;

/// <summary>A debounced event that is stored outside of its lane.</summary>
/// <remarks>
/// Held events are delayed events with due times that no clock reaches. Every engine and every release
/// therefore stores, counts, sends and deletes them, but only a <see cref="Debouncer"/> releases them.
/// </remarks>
internal readonly record struct HeldEvent(EventPosition Position, EventRecord Record)
{
    /// <summary>Stored due time of an event whose record replaces that of an event in the lane.</summary>
    public const long ReplacementMs = EventPosition.HeldMs;

    /// <summary>Stored due time of the events that are not merged yet. They sort in commit order.</summary>
    public const long ArrivalMs = ReplacementMs + 1;

    /// <summary>Added to the due time of an event that waits for the end of its quiet period.</summary>
    public const long QuietOffsetMs = ReplacementMs + 2;

    /// <summary>The place at which senders store debounced events.</summary>
    public static (EventState State, long DueMs, byte Priority) Arrival =>
        (EventState.Delayed, ArrivalMs, EventPosition.NormalPriority);

    public byte Priority => Times.Priority;

    /// <summary>Time at which the event is due if no later event arrives, in Unix milliseconds.</summary>
    public long DueMs => Math.Min(Record.CreatedMs + Times.QuietMs, DeadlineMs);

    /// <summary>What the event waits for. Null for a replacement, whose event is in the lane.</summary>
    public FlowWait? Wait =>
        Position.DueMs == ReplacementMs
            ? null
            : new(WaitReason.Delay, Until: DateTimeOffset.FromUnixTimeMilliseconds(DueMs));

    /// <summary>The record with which the function runs.</summary>
    public EventRecord Released => Record with { Timing = DebounceTiming.Released };

    private DebounceTiming Times => Record.Timing as DebounceTiming ?? DebounceTiming.Released;

    private long DeadlineMs => Record.CreatedMs + Times.DelayMaxMs;

    /// <summary>Returns whether a message gets another partition key from a changed declaration.</summary>
    public bool HasOtherKeyThan(PartitionKeySource? source) =>
        Record.Kind == EventKind.Message
        && Record.PartitionKey
            != (source is null ? null : source.InEvent(Record) ?? Record.PartitionKey);

    public static bool IsHeld(EventState state, EventPosition position) =>
        state == EventState.Delayed && position.DueMs >= ReplacementMs;

    /// <summary>Returns whether a record belongs to a debounced event, held or released.</summary>
    public static bool IsDebounced(EventRecord record) => record.Timing is DebounceTiming;

    /// <summary>Returns the record that a sender stores at <see cref="ArrivalMs"/>.</summary>
    public static EventRecord Arriving(EventRecord record, FunctionDebounce times, byte priority)
    {
        var quietMs = (uint)Math.Ceiling(times.Quiet.TotalMilliseconds);
        var delayMaxMs = (uint)Math.Ceiling(times.DelayMax.TotalMilliseconds);

        // Without a quiet period, only the depth limit ends an endless cycle.
        var depth = quietMs == 0 ? record.Cascade.Depth : 0;
        return record with
        {
            Cascade = new(0, 0, 0, depth),
            Timing = new DebounceTiming(priority, quietMs, delayMaxMs),
        };
    }

    /// <summary>Returns the key of a message within its tenant. No UTF-8 text contains 0xFF.</summary>
    public static byte[] ScopedKey(EventRecord message, string? partitionKey) =>
        [
            .. Encoding.UTF8.GetBytes(FairnessKeys.Of(partitionKey) ?? ""),
            0xFF,
            .. Encoding.UTF8.GetBytes(message.Context.For(partitionKey).FairnessKey ?? ""),
            0xFF,
            .. message.OrderingKey.Span,
            .. TenantOf(message),
        ];

    // The stored slots of earlier records do not contain the tenant.
    private static byte[] TenantOf(EventRecord message) =>
        message
            is {
                Timing: not DebounceTiming { IsUntagged: true },
                Context.Baggage.Scoped: { } tenant
            }
            ? [0xFF, .. Encoding.UTF8.GetBytes(tenant)]
            : [];

    /// <summary>Returns the last of the events of one key, with their earliest deadline.</summary>
    public static HeldEvent Merge(List<HeldEvent> events, long nowMs)
    {
        // The clock of a sender can be ahead.
        var deadlineMs = events.Min(one => Math.Min(one.DeadlineMs, nowMs + one.Times.DelayMaxMs));
        var (position, last) = events[^1];
        var sentMs = Math.Min(last.CreatedMs, nowMs);
        return new(
            position,
            last with
            {
                CreatedMs = sentMs,
                Timing = events[^1].Times with
                {
                    DelayMaxMs = (uint)Math.Max(0, deadlineMs - sentMs),
                },
                KeyRevision = last.KeyRevision == 0 ? position.Revision : last.KeyRevision,
                Source = null,
            }
        );
    }
}
