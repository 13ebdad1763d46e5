using System.Buffers.Binary;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>Converts between the records of a checkpoint and the data of its rows. Not thread-safe.</summary>
/// <remarks>
/// A record is the lengths of its key and value as little-endian 32-bit numbers, the key, and the value. The
/// records are concatenated, and then cut into rows.
/// </remarks>
internal sealed class CheckpointParts(ILogReader reader)
{
    public const string Insert =
        "INSERT INTO [] ([Partition], [Attempt], [Part], [Data]) VALUES (@0, @1, @2, @3)";

    private const int HeadBytes = 2 * sizeof(int);

    // The beginning of a record that continues in the next row.
    private byte[] _rest = [];

    public long Bytes { get; private set; }

    public static IEnumerable<byte[]> Encode(IEnumerable<MovedRecord> records)
    {
        var part = new byte[LogRows.PartBytesMax];
        var head = new byte[HeadBytes];
        var used = 0;
        foreach (var record in records)
        {
            var value = record.Value!.Value;
            BinaryPrimitives.WriteInt32LittleEndian(head, record.Key.Length);
            BinaryPrimitives.WriteInt32LittleEndian(head.AsSpan(sizeof(int)), value.Length);
            ReadOnlyMemory<byte>[] pieces = [head, record.Key, value];
            foreach (var piece in pieces)
            {
                for (var left = piece; !left.IsEmpty; )
                {
                    var length = Math.Min(left.Length, part.Length - used);
                    left[..length].CopyTo(part.AsMemory(used));
                    left = left[length..];
                    used += length;
                    if (used == part.Length)
                    {
                        // A statement that has timed out can still read the array.
                        yield return part;
                        part = new byte[LogRows.PartBytesMax];
                        used = 0;
                    }
                }
            }
        }

        if (used > 0)
        {
            yield return part[..used];
        }
    }

    /// <summary>Passes the records that end in the next row to the reader.</summary>
    public void Decode(byte[] part)
    {
        Bytes += part.Length;
        ReadOnlySpan<byte> left = _rest is [] ? part : [.. _rest, .. part];
        while (left.Length >= HeadBytes)
        {
            var keyBytes = BinaryPrimitives.ReadInt32LittleEndian(left);
            var valueBytes = BinaryPrimitives.ReadInt32LittleEndian(left[sizeof(int)..]);
            var end = HeadBytes + keyBytes + valueBytes;
            if (left.Length < end)
            {
                break;
            }

            reader.AddRecord(left.Slice(HeadBytes, keyBytes), left[(end - valueBytes)..end]);
            left = left[end..];
        }

        _rest = left.ToArray();
    }
}
