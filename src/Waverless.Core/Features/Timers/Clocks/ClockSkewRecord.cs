using System.Buffers.Binary;

namespace Waverless.Timers;

/// <summary>
/// Records that commits of a partition were made while the clock was ahead. The record is deleted
/// when the stored times are corrected.
/// </summary>
/// <param name="FirstMs">Clock reading at the first affected commit, in Unix milliseconds.</param>
/// <param name="LastMs">Latest known reading of the incorrect clock, in Unix milliseconds.</param>
/// <param name="NowMs">Correct time at which the error was detected, in Unix milliseconds.</param>
internal readonly record struct ClockSkewRecord(long FirstMs, long LastMs, long NowMs)
{
    private const int Bytes = 3 * sizeof(long);

    /// <summary>Key under which this record is stored in the system area of a partition.</summary>
    public static readonly byte[] Key = "clock-ahead"u8.ToArray();

    /// <summary>Time by which the clock was ahead, in milliseconds.</summary>
    public long AheadMs => LastMs - NowMs;

    public byte[] Encode()
    {
        var encoded = new byte[Bytes];
        BinaryPrimitives.WriteInt64LittleEndian(encoded, FirstMs);
        BinaryPrimitives.WriteInt64LittleEndian(encoded.AsSpan(sizeof(long)), LastMs);
        BinaryPrimitives.WriteInt64LittleEndian(encoded.AsSpan(2 * sizeof(long)), NowMs);
        return encoded;
    }

    /// <summary>Decodes a record. Returns null if the bytes are invalid.</summary>
    public static ClockSkewRecord? Decode(ReadOnlySpan<byte> encoded) =>
        encoded.Length != Bytes
            ? null
            : new ClockSkewRecord(
                BinaryPrimitives.ReadInt64LittleEndian(encoded),
                BinaryPrimitives.ReadInt64LittleEndian(encoded[sizeof(long)..]),
                BinaryPrimitives.ReadInt64LittleEndian(encoded[(2 * sizeof(long))..])
            );
}
