using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime;

/// <summary>An event that started an invocation, alone or in a batch with others.</summary>
public sealed class FunctionEvent
{
    private readonly EventBatch? _batch;
    private bool _hidesBlob;

    internal FunctionEvent(EventRecord record, EventId id, EventBatch? batch = null, int index = 0)
    {
        Record = record;
        _batch = batch;
        Index = index;
        Id = id;
    }

    /// <summary>Id of the event. All attempts have the same id.</summary>
    public EventId Id { get; }

    /// <summary>Kind of the event.</summary>
    public EventKind Kind => Record.Kind;

    /// <summary>Headers that the sender has set or inherited. Names ignore case.</summary>
    public IReadOnlyDictionary<string, string> Headers => Record.Context.Baggage.Headers;

    /// <summary>Id of the signed-in user whose request has led to the event. Null if unknown.</summary>
    public string? CallerId => Record.Context.Baggage[BaggageTag.Caller];

    /// <summary>
    /// Number of the current attempt, starting at 1. Increases with each failed attempt.
    /// </summary>
    public int Attempt => Record.Attempt + 1;

    /// <summary>
    /// Key that was written or deleted, or that expired. Null if this is not a key event.
    /// </summary>
    public KvKey? Key => Record.Kind.IsKeyChange() ? new KvKey(Record.LocalKey) : default(KvKey?);

    /// <summary>
    /// Revision number of the commit that changed the key. 0 if this is not a key event.
    /// </summary>
    public ulong Revision =>
        !Kind.IsKeyChange() ? 0
        : Record.KeyRevision != 0 ? Record.KeyRevision
        : Id.Revision;

    /// <summary>
    /// Value of the key at the time of the event. For a deleted or expired key, the property
    /// returns the removed value.
    /// </summary>
    /// <remarks>
    /// The value is available only if the function declares <c>value: at_event</c> and the key is
    /// no blob. Otherwise the property is null, and the function must read the key.
    /// </remarks>
    public ReadOnlyMemory<byte>? Value =>
        (Record.Flags & EventFlags.HasValue) != 0 ? Captured : null;

    /// <summary>Payload of a message or timer. Empty for key events.</summary>
    /// <exception cref="InvalidOperationException">
    /// The function takes a stream, and the payload exceeds 1 MiB.
    /// </exception>
    public ReadOnlyMemory<byte> Payload =>
        Record switch
        {
            { Stored.IsAttachment: false } => throw new InvalidOperationException(
                $"The payload has {Record.ObjectBytes} bytes, and was not loaded. Read it from the "
                    + "function's stream."
            ),
            _ when Record.Kind.IsKeyChange() => default,
            _ => Record.Body,
        };

    /// <summary>Reason passed to <see cref="Fail"/>. Null if the event has not failed.</summary>
    public string? Failure => _batch?.FailureOf(this);

    /// <summary>Marks this event as failed. The function must declare <c>batch</c>.</summary>
    /// <remarks>
    /// The event's writes are discarded, and the event is retried according to the function's retry
    /// settings. Later events in the batch with the same key are retried after it. Other events are
    /// not affected.
    /// </remarks>
    /// <param name="reason">What failed and what was expected.</param>
    /// <exception cref="InvalidOperationException">
    /// The function does not declare <c>batch</c>, or a later event has already started and may
    /// have read this event's writes. A function without <c>batch</c> reports a failure by throwing
    /// an exception.
    /// </exception>
    public void Fail(string reason)
    {
        ArgumentNullException.ThrowIfNull(reason);
        if (_batch is null)
        {
            throw new InvalidOperationException(
                "The function does not use 'batch'. Throw an exception to report that the event "
                    + "has failed."
            );
        }

        _batch.Fail(this, InvocationResult.Fail(InvocationStatus.Failed, reason));
    }

    internal EventRecord Record { get; }

    /// <summary>The <see cref="Value"/>, or the value that was stored for an entity parameter.</summary>
    internal ReadOnlyMemory<byte>? Captured =>
        Record.ValueFlags != EventFlags.None
        && !(_hidesBlob && BlobDescriptor.Decode(Record.Payload.Span) is not null)
            ? Record.Payload
            : default(ReadOnlyMemory<byte>?);

    internal EventBatch? Batch => _batch;

    /// <summary>Index of the event in its batch.</summary>
    internal int Index { get; }

    /// <summary>Keeps the descriptors of blobs out of <see cref="Value"/>.</summary>
    internal static IReadOnlyList<FunctionEvent> HideBlobs(IReadOnlyList<FunctionEvent> events)
    {
        for (var at = 0; at < events.Count && !events[^1]._hidesBlob; at++)
        {
            events[at]._hidesBlob = true;
        }

        return events;
    }
}
