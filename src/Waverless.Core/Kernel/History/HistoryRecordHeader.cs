using System.Buffers.Binary;
using System.Numerics;
using Waverless.Binary;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.History;

/// <summary>
/// The fixed-size header of a history record. A search can skip a record that does not match
/// without decoding the rest. Little-endian layout with sizes in bytes: version (1), trigger (1),
/// outcome (1), flags (1), attempt (4), start time (8) and duration (8) in microseconds, node (4),
/// boot time (8), number (8), trace id (16), parent span (8), span (8), trace flags (1), partition
/// (1), placement (2).
/// </summary>
/// <remarks>
/// The placement has the reason in its 3 low bits, and the fetched bytes as a floating-point number in the
/// others. Earlier releases write zeros there and ignore them, but would reject a longer record.
/// </remarks>
internal readonly ref struct HistoryRecordHeader(ReadOnlySpan<byte> record)
{
    public const byte Version = 1;
    public const int Bytes = 80;
    public const byte Cold = 1;
    public const byte Redacted = 2;
    public const byte Masked = 4;

    /// <summary>Flag of a record that ends with a partition key.</summary>
    public const byte Keyed = 8;

    /// <summary>Flag for <see cref="HistoryEntry.LacksCaller"/>.</summary>
    public const byte WithoutCaller = 16;

    /// <summary>Flag of a record whose last bytes are <see cref="UsedKeys"/>.</summary>
    public const byte WithUsedKeys = 32;

    /// <summary>Flag for <see cref="HistoryEntry.IsErased"/>. Such a record can end with zeros.</summary>
    public const byte Erased = 64;

    /// <summary>Flag of a record with a <see cref="HistoryEntry.Context"/>.</summary>
    public const byte WithContext = 128;

    private const int ReasonBits = 3;
    private const int MantissaBits = 8;
    private const int SizeCodeMax = ushort.MaxValue >> ReasonBits;

    private readonly ReadOnlySpan<byte> _record = record;

    /// <summary>Whether the record has a header in a supported version.</summary>
    public bool IsSupported => _record.Length >= Bytes && _record[0] == Version;

    public TriggerKind Trigger => (TriggerKind)_record[1];

    public InvocationStatus Outcome => (InvocationStatus)_record[2];

    public bool IsCold => (_record[3] & Cold) != 0;

    public bool IsRedacted => (_record[3] & Redacted) != 0;

    public bool IsMasked => (_record[3] & Masked) != 0;

    public bool HasKey => (_record[3] & Keyed) != 0;

    public bool LacksCaller => (_record[3] & WithoutCaller) != 0;

    public bool HasContext => (_record[3] & WithContext) != 0;

    public bool IsErased => (_record[3] & Erased) != 0;

    public UsedKeys? Keys =>
        (_record[3] & WithUsedKeys) == 0
            ? null
            : new(
                ReadInt64(_record.Length - UsedKeys.Bytes),
                ReadInt64(_record.Length - sizeof(long))
            );

    /// <summary>Name of the app in UTF-8. Empty if the record is not valid.</summary>
    public ReadOnlySpan<byte> App
    {
        get
        {
            var names = IsSupported ? _record[Bytes..] : default;
            return Leb128.TryReadBytes(ref names, out var app) ? app : default;
        }
    }

    public int Attempt => BinaryPrimitives.ReadInt32LittleEndian(_record[4..]);

    public long StartedMicros => ReadInt64(8);

    public long DurationMicros => ReadInt64(16);

    public long EndedMicros => StartedMicros + DurationMicros;

    public HistoryId Id =>
        new(
            BinaryPrimitives.ReadUInt32LittleEndian(_record[24..]),
            ReadInt64(28),
            (ulong)ReadInt64(36)
        );

    public TraceRef Trace =>
        new((ulong)ReadInt64(44), (ulong)ReadInt64(52), (ulong)ReadInt64(60), _record[76]);

    public int Partition => _record[77];

    public ulong Span => (ulong)ReadInt64(68);

    public PlacementReason Placement => (PlacementReason)(_record[78] & ((1 << ReasonBits) - 1));

    public long FetchedBytes
    {
        get
        {
            var code = BinaryPrimitives.ReadUInt16LittleEndian(_record[78..]) >> ReasonBits;
            var shift = Math.Max(0, (code >> MantissaBits) - 1);
            return (long)(code - (shift << MantissaBits)) << shift;
        }
    }

    private static int EncodeSize(long bytes)
    {
        var shift = Math.Max(0, BitOperations.Log2((ulong)bytes) - MantissaBits);
        return (int)Math.Min(SizeCodeMax, (shift << MantissaBits) + (bytes >> shift));
    }

    private long ReadInt64(int at) => BinaryPrimitives.ReadInt64LittleEndian(_record[at..]);

    public static void Write(HistoryWriter to, HistoryEntry entry)
    {
        to.WriteByte(Version);
        to.WriteByte((byte)entry.Trigger);
        to.WriteByte((byte)entry.Outcome);
        to.WriteByte(
            (byte)(
                (entry.IsCold ? Cold : 0)
                | (entry.IsRedacted ? Redacted : 0)
                | (entry.IsMasked ? Masked : 0)
                | (entry.PartitionKey is null ? 0 : Keyed)
                | (entry.Context.IsEmpty ? 0 : WithContext)
                | (entry.LacksCaller ? WithoutCaller : 0)
                | (entry.Keys is null ? 0 : WithUsedKeys)
                | (entry.IsErased ? Erased : 0)
            )
        );
        to.WriteFixed(entry.Attempt);
        to.WriteFixed(entry.StartedMicros);
        to.WriteFixed(entry.DurationMicros);
        to.WriteFixed((int)entry.Id.Node);
        to.WriteFixed(entry.Id.Boot);
        to.WriteFixed((long)entry.Id.Number);
        to.WriteFixed((long)entry.Trace.TraceHigh);
        to.WriteFixed((long)entry.Trace.TraceLow);
        to.WriteFixed((long)entry.Trace.Span);
        to.WriteFixed((long)entry.Span);
        var placement = (int)entry.Placement | (EncodeSize(entry.FetchedBytes) << ReasonBits);
        to.WriteFixed(entry.Trace.Flags | (entry.Partition << 8) | (placement << 16));
    }
}
