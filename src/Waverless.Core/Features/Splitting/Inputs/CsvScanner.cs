using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;

namespace Waverless.Splitting;

/// <summary>Finds the line ends of CSV that are outside quotes, in blocks of 64 bytes.</summary>
/// <remarks>
/// A quote opens a field only at the field's start, after any spaces. Inside the field, two quotes stand for
/// one. Each mask has one bit for each byte of a block, with the first byte in the lowest bit.
/// </remarks>
internal ref struct CsvScanner
{
    private const int BlockBytes = 64;

    private readonly ReadOnlySpan<byte> _text;
    private readonly byte? _separator;

    // 1 if the first byte of the next block has this property, else 0.
    private ulong _startsField = 1;
    private ulong _followsClosing;

    /// <param name="text">Text that begins with a record.</param>
    /// <param name="separator">The separator of fields. Null for each of comma, semicolon and tab.</param>
    public CsvScanner(ReadOnlySpan<byte> text, byte? separator)
    {
        _text = text;
        _separator = separator;
    }

    /// <summary>Position of the current block.</summary>
    public int Offset { get; private set; } = -BlockBytes;

    /// <summary>The carriage returns and line feeds of the block that are outside quotes.</summary>
    public ulong LineEnds { get; private set; }

    /// <summary>Whether the block ends inside quotes.</summary>
    public bool IsQuoted { get; private set; }

    /// <summary>Position of the quote that has opened the latest quoted field.</summary>
    public int Opening { get; private set; }

    /// <summary>Position of the first quoted field that continues after its closing quote, or null.</summary>
    public int? Malformed { get; private set; }

    /// <summary>Scans the rest. Returns the position after its last line end, or 0 if it has none.</summary>
    public int FindLastEnd()
    {
        var end = 0;
        while (MoveNext())
        {
            end = LineEnds == 0 ? end : Offset + BitOperations.Log2(LineEnds) + 1;
        }

        return end;
    }

    /// <summary>Returns the position after the first record and its line end, or 0 if it has none.</summary>
    public int FindFirstEnd()
    {
        while (MoveNext())
        {
            if (LineEnds != 0)
            {
                var at = Offset + BitOperations.TrailingZeroCount(LineEnds);
                return at + (_text[at..].StartsWith("\r\n"u8) ? 2 : 1);
            }
        }

        return 0;
    }

    /// <summary>Scans the next block. Returns false at the end of the text.</summary>
    public bool MoveNext()
    {
        Offset += BlockBytes;
        if (Offset >= _text.Length)
        {
            return false;
        }

        Span<byte> padded = _text.Length - Offset < BlockBytes ? Pad(_text[Offset..]) : null;
        ReadOnlySpan<byte> block = padded.IsEmpty ? _text.Slice(Offset, BlockBytes) : padded;
        var low = Vector256.Create<byte>(block);
        var high = Vector256.Create<byte>(block[Vector256<byte>.Count..]);
        var quotes = Find(low, high, (byte)'"');
        var spaces = Find(low, high, (byte)' ');
        var lineEnds = Find(low, high, (byte)'\n') | Find(low, high, (byte)'\r');
        var separators = _separator is { } only
            ? Find(low, high, only)
            : Find(low, high, (byte)',') | Find(low, high, (byte)';') | Find(low, high, (byte)'\t');
        var boundaries = lineEnds | separators;

        var starts = FindFieldStarts(boundaries, spaces);
        var quoted = IsQuoted ? ulong.MaxValue : 0;
        if ((quotes | _followsClosing) != 0)
        {
            quoted = FindQuoted(quotes, starts, mayFollow: boundaries | quotes | spaces);
        }

        LineEnds = lineEnds & ~quoted;
        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static ulong Find(Vector256<byte> low, Vector256<byte> high, byte value)
    {
        var wanted = Vector256.Create(value);
        return Vector256.Equals(low, wanted).ExtractMostSignificantBits()
            | ((ulong)Vector256.Equals(high, wanted).ExtractMostSignificantBits() << 32);
    }

    private static byte[] Pad(ReadOnlySpan<byte> rest)
    {
        var block = new byte[BlockBytes];
        Array.Fill(block, (byte)' ');
        rest.CopyTo(block);
        return block;
    }

    /// <summary>Sets each bit that has an odd number of set bits at or below it.</summary>
    private static ulong PrefixXor(ulong bits)
    {
        bits ^= bits << 1;
        bits ^= bits << 2;
        bits ^= bits << 4;
        bits ^= bits << 8;
        bits ^= bits << 16;
        return bits ^ (bits << 32);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ulong FindFieldStarts(ulong boundaries, ulong spaces)
    {
        // The carry of the addition moves a start to the first byte after its spaces.
        var starts = (boundaries << 1) | _startsField;
        var moved = unchecked((starts & spaces) + spaces);
        _startsField = (boundaries >> 63) | (moved < spaces ? 1UL : 0);
        return starts | (moved & ~spaces);
    }

    /// <summary>Returns the bytes from each opening quote to the byte before its closing quote.</summary>
    private ulong FindQuoted(ulong quotes, ulong starts, ulong mayFollow)
    {
        var isQuoted = IsQuoted;
        var mayOpen = starts | _followsClosing;
        var toggles = 0UL;
        for (var left = quotes; left != 0; left &= left - 1)
        {
            var quote = left & ~(left - 1);
            if (isQuoted || (mayOpen & quote) != 0)
            {
                toggles |= quote;
                mayOpen |= quote << 1;
                isQuoted = !isQuoted;
            }
        }

        var quoted = PrefixXor(toggles) ^ (IsQuoted ? ulong.MaxValue : 0);
        var closings = toggles & ~quoted;
        var followers = (closings << 1) | _followsClosing;
        var openings = toggles & quoted & ~followers;
        if ((followers & ~mayFollow) is not 0 and var strays)
        {
            Malformed ??= LatestOf(openings & ~strays & (strays - 1));
        }

        Opening = LatestOf(openings);
        IsQuoted = isQuoted;
        _followsClosing = closings >> 63;
        return quoted;
    }

    private readonly int LatestOf(ulong openings) =>
        openings == 0 ? Opening : Offset + BitOperations.Log2(openings);
}
