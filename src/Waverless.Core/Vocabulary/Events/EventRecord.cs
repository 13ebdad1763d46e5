using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Waverless.Binary;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>
/// Content of an event in the store and in messages between nodes. The position, state and function
/// of the event are stored separately.
/// </summary>
/// <remarks>
/// <para>
/// The binary layout is little-endian. The fixed fields are, with sizes in bytes: version (1), kind
/// (1), trace flags (1), event flags (1), attempt (4), depth (4), root node (4), boot id (8), cascade
/// id (8), trace id (16), span id (8), creation time in Unix milliseconds (8), key revision (8).
/// </para>
/// <para>
/// The key, payload, ordering key, last error and source app follow, each with a LEB128 length
/// prefix. If the source app is not empty, the source partition, revision and ordinal follow as
/// LEB128 numbers.
/// </para>
/// <para>
/// Version 2 uses the event flags (0 in version 1) and appends the error history. Version 3 also
/// appends the trace state. Each record uses the lowest version that supports its content.
/// </para>
/// <para>
/// With the flag 128, the trace state begins with the keys and the priority (<c>KeyEntry</c>). Earlier
/// releases reject further fields, but keep this entry. They also copy it to new events, without the flag.
/// </para>
/// </remarks>
public sealed record EventRecord
{
    internal const byte Version = 1;
    internal const byte VersionWithErrors = 2;
    internal const byte VersionWithTraceState = 3;
    private const int FixedBytes = 72;
    private const int FlagsOffset = 3;
    private const EventFlags KeyEntryFlag = (EventFlags)128;

    /// <summary>Maximum size in bytes of a key's value that is stored in an event.</summary>
    internal const int ValueBytesMax = 16 * 1024;

    /// <summary>Kind of the event.</summary>
    public required EventKind Kind { get; init; }

    /// <summary>Number of failed attempts. 0 for a new event.</summary>
    public int Attempt { get; init; }

    /// <summary>Cascade that the event belongs to.</summary>
    public CascadeRef Cascade { get; init; }

    /// <summary>Trace that the event continues.</summary>
    public TraceRef Trace { get; init; }

    /// <summary>Creation time in Unix milliseconds, according to the store's clock.</summary>
    public long CreatedMs { get; init; }

    /// <summary>
    /// For a key event, the revision number of the change. 0 if the event was stored in the same
    /// commit as the change; use the event's <see cref="EventPosition"/> in that case.
    /// </summary>
    public ulong KeyRevision { get; init; }

    /// <summary>
    /// For a key event, the key. For a timer event, the encoded details of the timer's occurrence.
    /// For a message whose function reads the HTTP request, the encoded request.
    /// </summary>
    public ReadOnlyMemory<byte> Key { get; init; }

    /// <summary>
    /// The payload of a message, or the value of a key event with <c>value: at_event</c>.
    /// </summary>
    public ReadOnlyMemory<byte> Payload { get; init; }

    /// <summary>
    /// Ordering key of a message or timer event. Events of one function with the same ordering key
    /// run one after the other. Empty if there is none.
    /// </summary>
    public ReadOnlyMemory<byte> OrderingKey { get; init; }

    /// <summary>Partition key of the event. Null if it has none.</summary>
    internal string? PartitionKey { get; init; }

    /// <summary>Key for fairness and per-key limits. Null if there is none.</summary>
    internal string? FairnessKey => Trace.FairnessKey ?? FairnessKeys.Of(PartitionKey);

    /// <summary>The trace, fairness key and priority of the events that follow this event.</summary>
    internal TraceRef Inherited => Trace.OrImplied(PartitionKey);

    /// <summary>Error of the last attempt. Null if no attempt has failed.</summary>
    public string? LastError { get; init; }

    /// <summary>
    /// Identity of an event that was created in another partition. Null if it was created in this
    /// partition.
    /// </summary>
    public EventId? Source { get; init; }

    /// <summary>Flags that the platform sets on the event.</summary>
    public EventFlags Flags { get; init; }

    /// <summary>
    /// Errors of the failed attempts, oldest first. If there are more than 8, only the first error and
    /// the most recent errors are kept.
    /// </summary>
    public ImmutableArray<EventError> Errors { get; init; } = [];

    /// <summary>
    /// Full text of the exception that caused the last of the <see cref="Errors"/>. Null if there is none.
    /// </summary>
    internal string? StackTrace { get; init; }

    private bool HasKeyEntry => PartitionKey is not null || Trace.HasFlow;

    private int TraceStateBytes =>
        (HasKeyEntry ? KeyEntry.Bytes(PartitionKey, Trace) : 0) + Utf8Bytes(Trace.Text);

    private byte VersionNeeded =>
        Trace.Text is not null || HasKeyEntry ? VersionWithTraceState
        : Flags != EventFlags.None || !Errors.IsEmpty ? VersionWithErrors
        : Version;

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

    /// <summary>Size of the encoded record in bytes.</summary>
    internal int EncodedBytes
    {
        get
        {
            var bytes = FixedBytes + PrefixedBytes(Key.Length) + PrefixedBytes(Payload.Length);
            bytes += PrefixedBytes(OrderingKey.Length) + PrefixedBytes(Utf8Bytes(LastError));
            bytes += PrefixedBytes(Utf8Bytes(Source?.Source.App));
            if (Source is { } source)
            {
                bytes += Leb128.Length((ulong)source.Source.Number);
                bytes += Leb128.Length(source.Revision) + Leb128.Length((ulong)source.Ordinal);
            }

            bytes += VersionNeeded > Version ? EventErrors.Bytes(Errors, StackTrace) : 0;
            return VersionNeeded == VersionWithTraceState
                ? bytes + PrefixedBytes(TraceStateBytes)
                : bytes;
        }
    }

    /// <summary>Returns the record with a partition key. The same instance for null or its own key.</summary>
    internal EventRecord WithPartitionKey(string? key) =>
        key is null || key == PartitionKey
            ? this
            : this with
            {
                PartitionKey = key,
                Trace = Trace.For(key),
            };

    /// <summary>Encodes the record. Writes exactly <see cref="EncodedBytes"/> bytes.</summary>
    internal void Encode(Span<byte> to)
    {
        to[0] = VersionNeeded;
        to[1] = (byte)Kind;
        to[2] = Trace.Flags;
        to[FlagsOffset] = (byte)(HasKeyEntry ? Flags | KeyEntryFlag : Flags);
        BinaryPrimitives.WriteInt32LittleEndian(to[4..], Attempt);
        BinaryPrimitives.WriteInt32LittleEndian(to[8..], Cascade.Depth);
        BinaryPrimitives.WriteUInt32LittleEndian(to[12..], Cascade.RootNode);
        BinaryPrimitives.WriteUInt64LittleEndian(to[16..], Cascade.BootId);
        BinaryPrimitives.WriteUInt64LittleEndian(to[24..], Cascade.Id);
        BinaryPrimitives.WriteUInt64LittleEndian(to[32..], Trace.TraceHigh);
        BinaryPrimitives.WriteUInt64LittleEndian(to[40..], Trace.TraceLow);
        BinaryPrimitives.WriteUInt64LittleEndian(to[48..], Trace.Span);
        BinaryPrimitives.WriteInt64LittleEndian(to[56..], CreatedMs);
        BinaryPrimitives.WriteUInt64LittleEndian(to[64..], KeyRevision);
        var rest = to[FixedBytes..];
        Append(ref rest, Key.Span);
        Append(ref rest, Payload.Span);
        Append(ref rest, OrderingKey.Span);
        AppendText(ref rest, LastError);
        AppendText(ref rest, Source?.Source.App);
        if (Source is { } source)
        {
            rest = rest[Leb128.Write(rest, (ulong)source.Source.Number)..];
            rest = rest[Leb128.Write(rest, source.Revision)..];
            rest = rest[Leb128.Write(rest, (ulong)source.Ordinal)..];
        }

        if (VersionNeeded > Version)
        {
            EventErrors.Write(rest, Errors, StackTrace);
            rest = rest[EventErrors.Bytes(Errors, StackTrace)..];
        }

        if (to[0] == VersionWithTraceState)
        {
            rest = rest[Leb128.Write(rest, (ulong)TraceStateBytes)..];
            rest = rest[(HasKeyEntry ? KeyEntry.Write(rest, PartitionKey, Trace) : 0)..];
            Encoding.UTF8.GetBytes(Trace.Text.AsSpan(), rest);
        }
    }

    /// <summary>
    /// Returns whether an encoded event has the flag <see cref="EventFlags.WantsOldValue"/>. Such an
    /// event needs the value that its key had before the commit.
    /// </summary>
    internal static bool WantsOldValue(ReadOnlySpan<byte> encoded) =>
        encoded.Length > FlagsOffset
        && encoded[0] >= VersionWithErrors
        && (encoded[FlagsOffset] & (byte)EventFlags.WantsOldValue) != 0;

    /// <summary>
    /// Copies an encoded event and sets its payload to <paramref name="value"/>, the key's previous
    /// value. Pass null if the key had no value or the value was too long.
    /// </summary>
    internal static byte[] WithOldValue(ReadOnlySpan<byte> encoded, byte[]? value)
    {
        if (Decode(encoded) is not { } record)
        {
            return encoded.ToArray();
        }

        record = record with
        {
            Payload = value,
            Flags =
                (record.Flags & ~EventFlags.WantsOldValue)
                | (value is null ? EventFlags.None : EventFlags.HasValue),
        };
        var bytes = new byte[record.EncodedBytes];
        record.Encode(bytes);
        return bytes;
    }

    /// <summary>
    /// Decodes a record and copies its data. Returns null if the bytes are malformed.
    /// </summary>
    /// <param name="encoded">The encoded record.</param>
    public static EventRecord? Decode(ReadOnlySpan<byte> encoded)
    {
        if (
            encoded.Length < FixedBytes
            || encoded[0] is < Version or > VersionWithTraceState
            || encoded[1] is < (byte)EventKind.KeySet or > (byte)EventKind.KeyExpired
        )
        {
            return null;
        }

        var errors = ImmutableArray<EventError>.Empty;
        string? stackTrace = null;
        var traceState = ReadOnlySpan<byte>.Empty;
        var rest = encoded[FixedBytes..];
        if (
            !Leb128.TryReadBytes(ref rest, out var key)
            || !Leb128.TryReadBytes(ref rest, out var payload)
            || !Leb128.TryReadBytes(ref rest, out var orderingKey)
            || !Leb128.TryReadBytes(ref rest, out var lastError)
            || !Leb128.TryReadBytes(ref rest, out var sourceApp)
            || !TryReadSource(ref rest, TextOf(sourceApp), out var source)
            || (encoded[0] != Version && !EventErrors.TryRead(ref rest, out errors, out stackTrace))
            || (
                encoded[0] == VersionWithTraceState
                && !Leb128.TryReadBytes(ref rest, out traceState)
            )
            || !rest.IsEmpty
        )
        {
            return null;
        }

        var flags = encoded[0] == Version ? EventFlags.None : (EventFlags)encoded[FlagsOffset];
        var trace = ReadTrace(encoded);
        var partitionKey =
            (flags & KeyEntryFlag) == 0 ? null : KeyEntry.Take(ref traceState, ref trace);
        return new EventRecord
        {
            Kind = (EventKind)encoded[1],
            Attempt = BinaryPrimitives.ReadInt32LittleEndian(encoded[4..]),
            Cascade = ReadCascade(encoded),
            Trace = trace with { Text = TextOf(traceState) },
            CreatedMs = BinaryPrimitives.ReadInt64LittleEndian(encoded[56..]),
            KeyRevision = BinaryPrimitives.ReadUInt64LittleEndian(encoded[64..]),
            Key = key.ToArray(),
            Payload = payload.IsEmpty ? default : payload.ToArray(),
            OrderingKey = orderingKey.IsEmpty ? default : orderingKey.ToArray(),
            LastError = TextOf(lastError),
            Source = source,
            Flags = flags & ~KeyEntryFlag,
            PartitionKey = partitionKey,
            Errors = errors,
            StackTrace = stackTrace,
        };
    }

    private static CascadeRef ReadCascade(ReadOnlySpan<byte> encoded) =>
        new(
            BinaryPrimitives.ReadUInt32LittleEndian(encoded[12..]),
            BinaryPrimitives.ReadUInt64LittleEndian(encoded[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(encoded[24..]),
            BinaryPrimitives.ReadInt32LittleEndian(encoded[8..])
        );

    private static TraceRef ReadTrace(ReadOnlySpan<byte> encoded) =>
        new(
            BinaryPrimitives.ReadUInt64LittleEndian(encoded[32..]),
            BinaryPrimitives.ReadUInt64LittleEndian(encoded[40..]),
            BinaryPrimitives.ReadUInt64LittleEndian(encoded[48..]),
            encoded[2]
        );

    private static string? TextOf(ReadOnlySpan<byte> utf8) =>
        utf8.IsEmpty ? null : Encoding.UTF8.GetString(utf8);

    /// <summary>
    /// Reads the identity of an event that was created in another partition. Returns false if the
    /// bytes are malformed.
    /// </summary>
    internal static bool TryReadSource(
        scoped ref ReadOnlySpan<byte> rest,
        string? app,
        out EventId? source
    )
    {
        source = null;
        if (app is null)
        {
            return true;
        }

        if (
            !Leb128.TryRead(ref rest, out var partition)
            || partition >= PartitionId.CountMax
            || !Leb128.TryRead(ref rest, out var revision)
            || !Leb128.TryRead(ref rest, out var ordinal)
            || ordinal > int.MaxValue
        )
        {
            return false;
        }

        source = new EventId(new PartitionId(app, (int)partition), revision, (int)ordinal);
        return true;
    }

    private static int Utf8Bytes(string? text) =>
        text is null ? 0 : Encoding.UTF8.GetByteCount(text);

    private static int PrefixedBytes(int bytes) => Leb128.Length((ulong)bytes) + bytes;

    private static void Append(ref Span<byte> to, ReadOnlySpan<byte> bytes)
    {
        to = to[Leb128.Write(to, (ulong)bytes.Length)..];
        bytes.CopyTo(to);
        to = to[bytes.Length..];
    }

    private static void AppendText(ref Span<byte> to, string? text)
    {
        to = to[Leb128.Write(to, (ulong)Utf8Bytes(text))..];
        if (text is not null)
        {
            to = to[Encoding.UTF8.GetBytes(text, to)..];
        }
    }
}
