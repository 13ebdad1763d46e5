using System.Collections.Immutable;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Content of an event in the store and in messages between nodes. The position, state and function
/// of the event are stored separately.
/// </summary>
public sealed record EventRecord
{
    /// <summary>Maximum size in bytes of a key's value that is stored in an event.</summary>
    internal const int ValueBytesMax = 16 * 1024;

    /// <summary>Marks the payload of a write's event as the value for an entity parameter.</summary>
    /// <remarks>
    /// Release 1.4.0 keeps this flag of a key event, but ignores it and reads the current entity. With
    /// <see cref="EventFlags.HasValue"/>, its functions could save the old value over a newer one.
    /// The flags have no free bit, because version 3 of the record uses the last one.
    /// </remarks>
    internal const EventFlags EntityFlag = EventFlags.JsonRequest;

    private readonly Rare _rare = Rare.None;

    /// <summary>Kind of the event.</summary>
    public required EventKind Kind { get; init; }

    /// <summary>Number of failed attempts. 0 for a new event.</summary>
    public int Attempt { get; init; }

    /// <summary>Cascade that the event belongs to.</summary>
    public CascadeRef Cascade { get; init; }

    /// <summary>Trace that the event continues.</summary>
    public TraceRef Trace
    {
        get => Context.Trace;
        init => Context = Context with { Trace = value };
    }

    /// <summary>Headers that the sender has set or inherited. Names ignore case.</summary>
    public IReadOnlyDictionary<string, string> Headers => Context.Baggage.Headers;

    /// <summary>Id of the signed-in user whose request has led to the event. Null if unknown.</summary>
    public string? CallerId => Context.Baggage[BaggageTag.Caller];

    internal WorkContext Context { get; init; }

    /// <summary>Null unless the event is debounced, expires, or was stored again when due.</summary>
    internal EventTiming? Timing
    {
        get => _rare.Timing;
        init => _rare = ReferenceEquals(value, Timing) ? _rare : _rare with { Timing = value };
    }

    /// <summary>Id of the only node that may run this copy of an event. 0 if it is no such copy.</summary>
    internal uint Node
    {
        get => _rare.Node;
        init => _rare = value == Node ? _rare : _rare with { Node = value };
    }

    /// <summary>
    /// Describes the sender to the event's owner. Null if unknown. Stored only with tagged fields.
    /// </summary>
    internal string? StartedBy
    {
        get => _rare.StartedBy;
        init => _rare = value == StartedBy ? _rare : _rare with { StartedBy = value };
    }

    /// <summary>Creation time in Unix milliseconds, according to the store's clock.</summary>
    public long CreatedMs { get; init; }

    /// <summary>
    /// For a key event, the revision number of the change. 0 if the event was stored in the same
    /// commit as the change; use the event's <see cref="EventPosition"/> in that case.
    /// </summary>
    public ulong KeyRevision
    {
        get => _rare.KeyRevision;
        init => _rare = value == KeyRevision ? _rare : _rare with { KeyRevision = value };
    }

    /// <summary>
    /// For a key event, the key. For a timer event, the encoded details of the timer's occurrence.
    /// For a message whose function reads the HTTP request, the encoded request.
    /// </summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>The <see cref="Key"/> as the event's tenant names it.</summary>
    internal ReadOnlyMemory<byte> LocalKey =>
        TenantKeys.Local(Key, Context.Baggage.Tenant ?? PartitionKey);

    /// <summary>
    /// The payload of a message, or the captured value of a key event. Lacks the
    /// <see cref="ObjectBytes"/> of a large message.
    /// </summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>Number of bytes of the message that are stored as an object. 0 for most events.</summary>
    public long ObjectBytes => Stored?.Length ?? 0;

    /// <summary>The part of a large message that is not in <see cref="Payload"/>. Otherwise null.</summary>
    internal PayloadRef? Stored
    {
        get => _rare.Stored;
        init => _rare = value == Stored ? _rare : _rare with { Stored = value };
    }

    /// <summary>
    /// Ordering key of a message or timer event. Events of one function with the same ordering key
    /// run one after the other. Empty if there is none.
    /// </summary>
    public ReadOnlyMemory<byte> OrderingKey { get; init; }

    /// <summary>The <see cref="OrderingKey"/> as its sender has named it.</summary>
    internal ReadOnlyMemory<byte> LocalOrderingKey =>
        Has(EventTraits.Addressed)
            ? OrderingKey[(OrderingKey.Span.LastIndexOf((byte)EventHeaders.ScopeSeparator) + 1)..]
            : OrderingKey;

    /// <summary>Whether the event is a message that keeps its order. Replies have none.</summary>
    internal bool IsOrderedMessage =>
        Kind == EventKind.Message && !OrderingKey.IsEmpty && !Has(EventTraits.Replies);

    /// <summary>Partition key of the event. Null if it has none.</summary>
    internal string? PartitionKey { get; init; }

    /// <summary>Key for fairness and per-key limits. Null if there is none.</summary>
    internal string? FairnessKey => Context.FairnessKey ?? FairnessKeys.Of(PartitionKey);

    /// <summary>The context of the events that follow this event.</summary>
    internal WorkContext Inherited => Context.OrImplied(PartitionKey);

    /// <summary>Error of the last attempt. Null if no attempt has failed.</summary>
    public string? LastError
    {
        get => _rare.LastError;
        init => _rare = value == LastError ? _rare : _rare with { LastError = value };
    }

    /// <summary>
    /// Identity of an event that was created in another partition. Null if it was created in this
    /// partition.
    /// </summary>
    public EventId? Source
    {
        get => _rare.Source;
        init => _rare = value == Source ? _rare : _rare with { Source = value };
    }

    /// <summary>Flags that the platform sets on the event.</summary>
    public EventFlags Flags { get; init; }

    /// <summary>The flags that mark the payload as the value of a key. None without such a value.</summary>
    internal EventFlags ValueFlags =>
        Flags & (EventFlags.HasValue | (Kind == EventKind.KeySet ? EntityFlag : EventFlags.None));

    /// <summary>
    /// Errors of the failed attempts, oldest first. If there are more than 8, only the first error and
    /// the most recent errors are kept.
    /// </summary>
    public ImmutableArray<EventError> Errors
    {
        get => _rare.Errors;
        init => _rare = value == Errors ? _rare : _rare with { Errors = value };
    }

    /// <summary>
    /// Full text of the exception that caused the last of the <see cref="Errors"/>. Null if there is none.
    /// </summary>
    internal string? StackTrace
    {
        get => _rare.StackTrace;
        init => _rare = value == StackTrace ? _rare : _rare with { StackTrace = value };
    }

    /// <summary>Payload of a message without the route values, headers, user and query string.</summary>
    internal ReadOnlyMemory<byte> Body
    {
        get
        {
            var payload = Payload;
            foreach (var part in (ReadOnlySpan<EventFlags>)[EventFlags.Values, EventFlags.Query])
            {
                if ((Flags & part) != 0)
                {
                    payload = payload[(payload.Span.IndexOf((byte)'\n') + 1)..];
                }
            }

            return payload;
        }
    }

    /// <summary>Returns whether the event has any of the traits.</summary>
    internal bool Has(EventTraits traits) =>
        (Kind == EventKind.Message && EventHeaders.Has(Key.Span, traits))
        || ((traits & EventTraits.Findable) != 0 && EventHeaders.IsFindable(this))
        || (Timing is not null && (Timing.Traits & traits) != 0);

    /// <summary>Returns the record with a partition key. The same instance for null or its own key.</summary>
    internal EventRecord WithPartitionKey(string? key) =>
        key is null || key == PartitionKey
            ? this
            : this with
            {
                PartitionKey = key,
                Context = Context.For(key),
            };

    /// <summary>
    /// Decodes a record and copies its data. Returns null if the bytes are malformed, or if they have a
    /// required field of a later version.
    /// </summary>
    /// <param name="encoded">The encoded record.</param>
    public static EventRecord? Decode(ReadOnlySpan<byte> encoded) =>
        EventRecordCodec.Decode(encoded);

    /// <summary>The fields that most events lack.</summary>
    private sealed record Rare(
        EventTiming? Timing,
        ulong KeyRevision,
        string? LastError,
        EventId? Source,
        ImmutableArray<EventError> Errors,
        string? StackTrace,
        uint Node,
        string? StartedBy,
        PayloadRef? Stored
    )
    {
        public static readonly Rare None = new(null, 0, null, null, [], null, 0, null, null);
    }
}
