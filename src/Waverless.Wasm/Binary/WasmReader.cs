using System.Text;
using System.Text.Unicode;

namespace Waverless.Wasm.Binary;

/// <summary>Reads the values of the WebAssembly binary format.</summary>
/// <remarks>Every member throws <see cref="InvalidDataException"/> for malformed or missing bytes.</remarks>
internal ref struct WasmReader(ReadOnlySpan<byte> bytes)
{
    private readonly ReadOnlySpan<byte> _bytes = bytes;

    internal int Position { get; set; }

    internal readonly bool IsAtEnd => Position == _bytes.Length;

    /// <summary>The bytes that have not been read.</summary>
    internal readonly ReadOnlySpan<byte> Rest => _bytes[Position..];

    /// <summary>Returns the bytes that were read since a position.</summary>
    internal readonly ReadOnlySpan<byte> Since(int start) => _bytes[start..Position];

    internal readonly byte PeekByte() =>
        IsAtEnd ? throw Malformed("unexpected end") : _bytes[Position];

    internal byte ReadByte()
    {
        var value = PeekByte();
        Position++;
        return value;
    }

    /// <summary>Reads the next byte only if it has the given value.</summary>
    internal bool TryRead(byte expected)
    {
        var isNext = PeekByte() == expected;
        Position += isNext ? 1 : 0;
        return isNext;
    }

    internal ReadOnlySpan<byte> ReadBytes(int count)
    {
        var taken = (uint)count <= Rest.Length ? Rest[..count] : throw Malformed("unexpected end");
        Position += count;
        return taken;
    }

    /// <summary>Reads bytes that follow their length.</summary>
    internal ReadOnlySpan<byte> ReadSized() => ReadBytes(ReadCount());

    /// <summary>Reads the length of a list whose items take at least one byte each.</summary>
    internal int ReadCount() =>
        ReadU32() is var count && count <= Rest.Length
            ? (int)count
            : throw Malformed("unexpected end");

    internal string ReadName()
    {
        var name = ReadSized();
        return Utf8.IsValid(name)
            ? Encoding.UTF8.GetString(name)
            : throw Malformed("name is not UTF-8");
    }

    internal uint ReadU32() => (uint)ReadUnsigned(32);

    internal ulong ReadU64() => ReadUnsigned(64);

    internal long ReadS64()
    {
        long value = 0;
        for (var shift = 0; shift < 63; shift += 7)
        {
            var part = ReadByte();
            value |= (long)(part & 0x7f) << shift;
            if (part < 0x80)
            {
                return value << (57 - shift) >> (57 - shift);
            }
        }

        return ReadByte() switch
        {
            0 => value,
            0x7f => value | long.MinValue,
            _ => throw Malformed("integer too large"),
        };
    }

    internal readonly InvalidDataException Malformed(string what) =>
        new($"{what} (at offset 0x{Position:x})");

    private ulong ReadUnsigned(int bits)
    {
        ulong value = 0;
        for (var shift = 0; ; shift += 7)
        {
            var part = ReadByte();
            if (bits - shift < 7 && part >> (bits - shift) != 0)
            {
                throw Malformed("integer too large");
            }

            value |= (ulong)(part & 0x7f) << shift;
            if (part < 0x80)
            {
                return value;
            }
        }
    }
}
