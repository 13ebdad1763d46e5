using System.Buffers.Binary;
using Waverless.Binary;

namespace Waverless.Scheduling.Characters;

/// <summary>Writes to a buffer. Each method returns false if the buffer is full.</summary>
internal ref struct ByteWriter(Span<byte> room)
{
    private readonly Span<byte> _buffer = room;

    /// <summary>Number of bytes written. Callers can reset it to undo writes.</summary>
    public int Position { get; set; }

    public bool TryWriteByte(byte value)
    {
        if (Position == _buffer.Length)
        {
            return false;
        }

        _buffer[Position++] = value;
        return true;
    }

    public bool TryWriteNumber(ulong value)
    {
        Span<byte> bytes = stackalloc byte[Leb128.BytesMax];
        var length = Leb128.Write(bytes, value);
        return TryCopy(bytes[..length]);
    }

    public bool TryWriteHash(ulong value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, value);
        return TryCopy(bytes);
    }

    public bool TryWriteSingle(float value)
    {
        Span<byte> bytes = stackalloc byte[sizeof(float)];
        BinaryPrimitives.WriteSingleLittleEndian(bytes, value);
        return TryCopy(bytes);
    }

    private bool TryCopy(scoped ReadOnlySpan<byte> bytes)
    {
        if (_buffer.Length - Position < bytes.Length)
        {
            return false;
        }

        bytes.CopyTo(_buffer[Position..]);
        Position += bytes.Length;
        return true;
    }
}
