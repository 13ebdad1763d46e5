using System.Buffers.Binary;

namespace Waverless.Storage.Apply;

/// <summary>Encodes values for the store as a header followed by the value.</summary>
/// <remarks>
/// The header contains the flags (1 byte), the revision number (8 bytes) and, if flag 1 is set, the
/// deadline (8 bytes). Condition checks read only the header. If flag 2 is set, the value refers to a chunk
/// in an object, and begins with the chunk's length (4 bytes).
/// </remarks>
internal static class StoredValue
{
    /// <summary>Maximum length of the header in bytes.</summary>
    public const int HeaderBytesMax = PlainHeaderBytes + sizeof(long);

    private const int PlainHeaderBytes = 9;
    private const byte HasDeadline = 1;
    private const byte Reference = 2;

    /// <summary>
    /// Returns the length of a value's header in bytes. A deadline of 0 means that the value does not
    /// expire.
    /// </summary>
    public static int HeaderBytes(long deadlineMs) =>
        deadlineMs == 0 ? PlainHeaderBytes : HeaderBytesMax;

    /// <summary>Writes the header and returns the rest of the span.</summary>
    public static Span<byte> WriteHeader(
        Span<byte> to,
        ulong revision,
        long deadlineMs,
        bool isReference = false
    )
    {
        to[0] = (byte)((deadlineMs == 0 ? 0 : HasDeadline) | (isReference ? Reference : 0));
        BinaryPrimitives.WriteUInt64LittleEndian(to[1..], revision);
        if (deadlineMs == 0)
        {
            return to[PlainHeaderBytes..];
        }

        BinaryPrimitives.WriteInt64LittleEndian(to[PlainHeaderBytes..], deadlineMs);
        return to[HeaderBytesMax..];
    }

    /// <summary>Returns the revision number of a stored value.</summary>
    public static ulong Revision(ReadOnlySpan<byte> stored) =>
        BinaryPrimitives.ReadUInt64LittleEndian(stored[1..]);

    /// <summary>Returns the deadline of a stored value. 0 if it has none.</summary>
    public static long DeadlineMs(ReadOnlySpan<byte> stored) =>
        (stored[0] & HasDeadline) == 0
            ? 0
            : BinaryPrimitives.ReadInt64LittleEndian(stored[PlainHeaderBytes..]);

    /// <summary>Returns whether the value is neither a reference nor expires.</summary>
    public static bool IsPlain(ReadOnlySpan<byte> stored) => stored[0] == 0;

    public static bool IsReference(ReadOnlySpan<byte> stored) => (stored[0] & Reference) != 0;

    /// <summary>Returns the length of the value, or of the chunk that it refers to.</summary>
    /// <param name="head">At least the first <see cref="HeaderBytesMax"/> bytes of the record.</param>
    /// <param name="storedBytes">Length of the whole record.</param>
    public static int Length(ReadOnlySpan<byte> head, int storedBytes) =>
        IsReference(head)
            ? BinaryPrimitives.ReadInt32LittleEndian(head[PlainHeaderBytes..])
            : storedBytes - HeaderBytes(DeadlineMs(head));

    /// <summary>Returns the value without its header.</summary>
    public static ReadOnlySpan<byte> Bytes(ReadOnlySpan<byte> stored) =>
        stored[((stored[0] & HasDeadline) == 0 ? PlainHeaderBytes : HeaderBytesMax)..];
}
