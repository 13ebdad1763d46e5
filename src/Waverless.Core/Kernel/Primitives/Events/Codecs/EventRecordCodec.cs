using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Waverless.Binary;
using Waverless.Kv;

namespace Waverless.Events;

/// <summary>Encodes and decodes all versions of an <see cref="EventRecord"/>.</summary>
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
/// Version 2 uses the event flags (0 in version 1) and appends the error history. Version 4 then appends
/// <see cref="EventFields"/>, and a record without such fields has version 1 or 2. Only earlier releases
/// have written version 3 (<see cref="EarlierEventVersions"/>).
/// </para>
/// </remarks>
internal static class EventRecordCodec
{
    public const byte Version = 1;
    public const byte VersionWithErrors = 2;
    private const byte VersionWithTraceState = 3;
    private const byte VersionWithTags = 4;
    private const int FixedBytes = 72;
    private const int FlagsOffset = 3;

    extension(EventRecord record)
    {
        /// <summary>Size of the encoded record in bytes.</summary>
        public int EncodedBytes => Measure(record);

        /// <summary>Encodes the record into a span of its encoded size.</summary>
        public void Encode(Span<byte> to) => Write(record, to);

        public byte[] ToBytes()
        {
            var bytes = new byte[Measure(record)];
            Write(record, bytes);
            return bytes;
        }
    }

    /// <summary>
    /// Returns whether an encoded event has the flag <see cref="EventFlags.WantsOldValue"/>. Such an
    /// event needs the value that its key had before the commit.
    /// </summary>
    public static bool WantsOldValue(ReadOnlySpan<byte> encoded) =>
        encoded.Length > FlagsOffset
        && encoded[0] >= VersionWithErrors
        && (encoded[FlagsOffset] & (byte)EventFlags.WantsOldValue) != 0;

    /// <summary>The payload with which a record requests an old value of any length.</summary>
    public static ReadOnlyMemory<byte> WholeValue { get; } = new byte[1];

    public static bool WantsWholeValue(ReadOnlySpan<byte> encoded) =>
        Decode(encoded) is { Payload.IsEmpty: false };

    /// <summary>
    /// Copies an encoded event and sets its payload to <paramref name="value"/>, the key's previous
    /// value. Pass null if the key had no value or the value was too long.
    /// </summary>
    public static byte[] WithOldValue(ReadOnlySpan<byte> encoded, byte[]? value)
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
        return record.ToBytes();
    }

    /// <inheritdoc cref="EventRecord.Decode"/>
    public static EventRecord? Decode(ReadOnlySpan<byte> encoded)
    {
        if (
            encoded.Length < FixedBytes
            || encoded[0] is < Version or > VersionWithTags
            || encoded[1] is < (byte)EventKind.KeySet or > (byte)EventKind.KeyExpired
        )
        {
            return null;
        }

        var (version, kind) = (encoded[0], (EventKind)encoded[1]);
        var errors = ImmutableArray<EventError>.Empty;
        string? stackTrace = null;
        var rest = encoded[FixedBytes..];
        if (
            !Leb128.TryReadBytes(ref rest, out var key)
            || !Leb128.TryReadBytes(ref rest, out var payload)
            || !Leb128.TryReadBytes(ref rest, out var orderingKey)
            || !Leb128.TryReadBytes(ref rest, out var lastError)
            || !Leb128.TryReadBytes(ref rest, out var sourceApp)
            || !TryReadSource(ref rest, TextOf(sourceApp), out var source)
            || (version != Version && !EventErrors.TryRead(ref rest, out errors, out stackTrace))
        )
        {
            return null;
        }

        var frame = new EventFrame
        {
            Context = new() { Trace = ReadTrace(encoded) },
            Cascade = ReadCascade(encoded),
            KeyRevision = BinaryPrimitives.ReadUInt64LittleEndian(encoded[64..]),
            OrderingKey = orderingKey.IsEmpty ? default : orderingKey.ToArray(),
            Flags = version == Version ? EventFlags.None : (EventFlags)encoded[FlagsOffset],
        };
        var isValid =
            version == VersionWithTags
                ? Leb128.TryReadBytes(ref rest, out var fields)
                    && rest.IsEmpty
                    && EventFields.TryRead(fields, ref frame)
                : EarlierEventVersions.TryRead(
                    rest,
                    version == VersionWithTraceState,
                    kind,
                    ref frame
                );
        return !isValid
            ? null
            : new EventRecord
            {
                Kind = kind,
                Attempt = BinaryPrimitives.ReadInt32LittleEndian(encoded[4..]),
                Cascade = frame.Cascade,
                Context = frame.Context,
                CreatedMs = BinaryPrimitives.ReadInt64LittleEndian(encoded[56..]),
                KeyRevision = frame.KeyRevision,
                Key = key.ToArray(),
                Payload = payload.IsEmpty ? default : payload.ToArray(),
                OrderingKey = frame.OrderingKey,
                LastError = TextOf(lastError),
                Source = source,
                Flags = frame.Flags,
                PartitionKey = frame.PartitionKey,
                Timing = frame.Timing,
                Node = frame.Node,
                StartedBy = frame.StartedBy,
                Stored = frame.Stored,
                Errors = errors,
                StackTrace = stackTrace,
            };
    }

    private static byte VersionOf(EventRecord record)
    {
        if (HasFields(record))
        {
            return VersionWithTags;
        }

        return record.Flags != EventFlags.None || !record.Errors.IsEmpty
            ? VersionWithErrors
            : Version;
    }

    private static bool HasFields(EventRecord record) =>
        record is not { PartitionKey: null, Timing: null, StartedBy: null, Node: 0, Stored: null }
        || record.Context is not { HasFlow: false, TraceState: null, Baggage.IsEmpty: true };

    private static int Measure(EventRecord record)
    {
        var version = VersionOf(record);
        var bytes =
            FixedBytes + PrefixedBytes(record.Key.Length) + PrefixedBytes(record.Payload.Length);
        bytes +=
            PrefixedBytes(record.OrderingKey.Length) + PrefixedBytes(Utf8Bytes(record.LastError));
        bytes += PrefixedBytes(Utf8Bytes(record.Source?.Source.App));
        if (record.Source is { } source)
        {
            bytes += Leb128.Length((ulong)source.Source.Number);
            bytes += Leb128.Length(source.Revision) + Leb128.Length((ulong)source.Ordinal);
        }

        bytes += version > Version ? EventErrors.Bytes(record.Errors, record.StackTrace) : 0;
        return version == VersionWithTags
            ? bytes + PrefixedBytes(EventFields.Write([], record))
            : bytes;
    }

    private static void Write(EventRecord record, Span<byte> to)
    {
        var version = to[0] = VersionOf(record);
        var trace = record.Trace;
        to[1] = (byte)record.Kind;
        to[2] = trace.Flags;
        to[FlagsOffset] = (byte)record.Flags;
        BinaryPrimitives.WriteInt32LittleEndian(to[4..], record.Attempt);
        BinaryPrimitives.WriteInt32LittleEndian(to[8..], record.Cascade.Depth);
        BinaryPrimitives.WriteUInt32LittleEndian(to[12..], record.Cascade.RootNode);
        BinaryPrimitives.WriteUInt64LittleEndian(to[16..], record.Cascade.BootId);
        BinaryPrimitives.WriteUInt64LittleEndian(to[24..], record.Cascade.Id);
        BinaryPrimitives.WriteUInt64LittleEndian(to[32..], trace.TraceHigh);
        BinaryPrimitives.WriteUInt64LittleEndian(to[40..], trace.TraceLow);
        BinaryPrimitives.WriteUInt64LittleEndian(to[48..], trace.Span);
        BinaryPrimitives.WriteInt64LittleEndian(to[56..], record.CreatedMs);
        BinaryPrimitives.WriteUInt64LittleEndian(to[64..], record.KeyRevision);
        var rest = to[FixedBytes..];
        Append(ref rest, record.Key.Span);
        Append(ref rest, record.Payload.Span);
        Append(ref rest, record.OrderingKey.Span);
        AppendText(ref rest, record.LastError);
        AppendText(ref rest, record.Source?.Source.App);
        if (record.Source is { } source)
        {
            rest = rest[Leb128.Write(rest, (ulong)source.Source.Number)..];
            rest = rest[Leb128.Write(rest, source.Revision)..];
            rest = rest[Leb128.Write(rest, (ulong)source.Ordinal)..];
        }

        if (version > Version)
        {
            EventErrors.Write(rest, record.Errors, record.StackTrace);
            rest = rest[EventErrors.Bytes(record.Errors, record.StackTrace)..];
        }

        if (version == VersionWithTags)
        {
            EventFields.Write(
                rest[Leb128.Write(rest, (ulong)EventFields.Write([], record))..],
                record
            );
        }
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
    public static bool TryReadSource(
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
