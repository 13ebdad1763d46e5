using System.Buffers.Binary;
using Waverless.Binary;

namespace Waverless.Storage.History;

/// <summary>
/// Format of a record in a history file: 4 bytes for the length, 4 bytes for the record's CRC-32C
/// checksum, then the record. Numbers are little-endian.
/// </summary>
internal static class HistoryFrame
{
    public const int HeadBytes = 8;

    public static void Write(Span<byte> to, ReadOnlySpan<byte> record)
    {
        BinaryPrimitives.WriteInt32LittleEndian(to, record.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(to[sizeof(int)..], Crc32C.Of(record));
        record.CopyTo(to[HeadBytes..]);
    }

    /// <summary>
    /// Returns the length of the frame at the start of a buffer. 0 if there is no complete frame.
    /// </summary>
    public static int LengthOf(ReadOnlySpan<byte> from)
    {
        if (from.Length < HeadBytes)
        {
            return 0;
        }

        var length = BinaryPrimitives.ReadInt32LittleEndian(from);
        return length > 0 && length <= from.Length - HeadBytes ? HeadBytes + length : 0;
    }

    /// <summary>Returns whether the record of a complete frame matches its checksum.</summary>
    public static bool IsValid(ReadOnlySpan<byte> frame) =>
        BinaryPrimitives.ReadUInt32LittleEndian(frame[sizeof(int)..])
        == Crc32C.Of(frame[HeadBytes..]);
}
