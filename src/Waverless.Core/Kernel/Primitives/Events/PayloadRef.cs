using System.Buffers.Binary;
using System.Text;

namespace Waverless.Events;

/// <summary>Refers to the part of a message that a blob in the partition of its event holds.</summary>
/// <remarks>
/// Format: whether it is an attachment (1 byte), the length (8 bytes, little-endian), and the key in UTF-8.
/// </remarks>
/// <param name="Key">Key of the system record that has the blob's descriptor.</param>
/// <param name="Length">Size of the blob in bytes.</param>
/// <param name="IsAttachment">
/// True if the blob is a stream beside the payload. False if the blob is the rest of the payload.
/// </param>
internal sealed record PayloadRef(string Key, long Length, bool IsAttachment)
{
    private const int HeaderBytes = 1 + sizeof(long);

    /// <summary>Returns null if the bytes are malformed.</summary>
    public static PayloadRef? Decode(ReadOnlySpan<byte> encoded) =>
        encoded is [0 or 1, ..]
        && encoded.Length > HeaderBytes
        && BinaryPrimitives.ReadInt64LittleEndian(encoded[1..]) is >= 0 and var length
            ? new(Encoding.UTF8.GetString(encoded[HeaderBytes..]), length, encoded[0] == 1)
            : null;

    public byte[] Encode()
    {
        var encoded = new byte[HeaderBytes + Encoding.UTF8.GetByteCount(Key)];
        encoded[0] = IsAttachment ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64LittleEndian(encoded.AsSpan(1), Length);
        Encoding.UTF8.GetBytes(Key, encoded.AsSpan(HeaderBytes));
        return encoded;
    }
}
