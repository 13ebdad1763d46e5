using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Text;

namespace Waverless.History;

/// <summary>Searches UTF-8 bytes for a string, ignoring case. Immutable.</summary>
/// <remarks>
/// To avoid decoding, the search first rejects bytes that lack the string's longest ASCII substring.
/// </remarks>
internal sealed class TextPattern
{
    private const byte CaseBit = 0x20;

    private readonly string _text;

    // _part is the longest ASCII substring of _text, in lower case. _caseMasks has one mask for each
    // byte of _part: CaseBit for a letter, otherwise 0.
    private readonly byte[] _part;
    private readonly byte[] _caseMasks;

    public TextPattern(string text)
    {
        _text = text;
        _part = Encoding.ASCII.GetBytes(LongestAscii(text).ToLowerInvariant());
        _caseMasks = Array.ConvertAll(
            _part,
            one => char.IsAsciiLetter((char)one) ? CaseBit : (byte)0
        );
    }

    public bool IsIn(ReadOnlySpan<byte> utf8) =>
        (_part.Length == 0 || HasPart(utf8)) && (_part.Length == _text.Length || HasText(utf8));

    private static string LongestAscii(string text)
    {
        var longest = (Begin: 0, Length: 0);
        for (int begin = 0, at = 0; at < text.Length; at++)
        {
            begin = char.IsAscii(text[at]) ? begin : at + 1;
            longest = at + 1 - begin > longest.Length ? (begin, at + 1 - begin) : longest;
        }

        return text.Substring(longest.Begin, longest.Length);
    }

    /// <summary>
    /// Returns whether the input contains the pattern's longest ASCII substring. Uses SIMD to test
    /// 16 start positions at once. A position is compared in full only if the substring's first and
    /// last bytes match there.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    private bool HasPart(ReadOnlySpan<byte> utf8)
    {
        var last = _part.Length - 1;
        var end = utf8.Length - last;
        var at = 0;
        var (first, firstSmall) = (Vector128.Create(_part[0]), Vector128.Create(_caseMasks[0]));
        var (final, finalSmall) = (
            Vector128.Create(_part[last]),
            Vector128.Create(_caseMasks[last])
        );
        for (; at <= end - Vector128<byte>.Count; at += Vector128<byte>.Count)
        {
            var begins = Vector128.Create(utf8.Slice(at, Vector128<byte>.Count)) | firstSmall;
            var ends = Vector128.Create(utf8.Slice(at + last, Vector128<byte>.Count)) | finalSmall;
            var fits = Vector128.Equals(begins, first) & Vector128.Equals(ends, final);
            for (var hits = fits.ExtractMostSignificantBits(); hits != 0; hits &= hits - 1)
            {
                if (IsAt(utf8[(at + BitOperations.TrailingZeroCount(hits))..]))
                {
                    return true;
                }
            }
        }

        for (; at < end; at++)
        {
            if (IsAt(utf8[at..]))
            {
                return true;
            }
        }

        return false;
    }

    private bool IsAt(ReadOnlySpan<byte> from)
    {
        for (var i = 0; i < _part.Length; i++)
        {
            if ((from[i] | _caseMasks[i]) != _part[i])
            {
                return false;
            }
        }

        return true;
    }

    private bool HasText(ReadOnlySpan<byte> utf8)
    {
        var chars = ArrayPool<char>.Shared.Rent(utf8.Length);
        try
        {
            // Invalid bytes are decoded as U+FFFD, so they do not match other characters.
            var length = Encoding.UTF8.GetChars(utf8, chars);
            return chars.AsSpan(0, length).Contains(_text, StringComparison.OrdinalIgnoreCase);
        }
        finally
        {
            ArrayPool<char>.Shared.Return(chars);
        }
    }
}
