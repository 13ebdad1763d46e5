using System.Buffers;
using System.Globalization;
using Waverless.Scripts.Sandboxes;
using Waverless.Serialization;

namespace Waverless.Scripts.JavaScript.Engine;

/// <summary>Finds the numbers in JSON that would change if they were read as doubles.</summary>
internal struct InexactNumbers
{
    /// <summary>Every decimal number with this many digits survives the conversion to a double.</summary>
    private const int SafeDigits = 15;

    private const int DoubleBytesMax = 512 << 10;

    private const long SafeIntegerMax = (1L << 53) - 1;

    private static readonly SearchValues<byte> Starts = SearchValues.Create("\"-0123456789"u8);
    private static readonly SearchValues<byte> Parts = SearchValues.Create("+-.0123456789eE"u8);

    /// <summary>Long doubles, which matter only after the call has received a long decimal.</summary>
    private ArrayBufferWriter<byte>? _doubles;
    private bool _hasDecimals;

    /// <summary>Returns the numbers, each followed by a space. The JSON can be invalid.</summary>
    /// <remarks>
    /// "n" stands for marked integers. "=" precedes a long decimal that a double can hold.
    /// "~" precedes a long double, also of earlier JSON. "*" means that doubles are missing.
    /// </remarks>
    public ReadOnlySpan<byte> Find(ReadOnlySpan<byte> json, Sandbox sandbox)
    {
        ArrayBufferWriter<byte>? found = null;
        var hasMarks = false;
        for (var tokens = 1; json.IndexOfAny(Starts) is >= 0 and var start; tokens++)
        {
            if (tokens % 4096 == 0)
            {
                sandbox.Checkpoint();
            }

            json = json[start..];
            if (json[0] == '"')
            {
                json = SkipString(json[1..]);
                continue;
            }

            var number = json.IndexOfAnyExcept(Parts) is >= 0 and var end ? json[..end] : json;
            json = json[number.Length..];
            if (!hasMarks && json.StartsWith(ScriptMarks.BigInt))
            {
                hasMarks = true;
                (found ??= new()).Write("n "u8);
            }

            var isExact = IsExact(number);
            if (!isExact || IsPadded(number))
            {
                found ??= new();
                found.Write(isExact ? "="u8 : []);
                found.Write(number);
                found.Write(" "u8);
                _hasDecimals |= number.ContainsAny(".eE"u8);
            }
            else if (
                number.Length > SafeDigits + 1
                && _doubles is not { WrittenCount: >= DoubleBytesMax }
                && SignificantDigits(number) >= 1e15
            )
            {
                (_doubles ??= new()).Write("~"u8);
                _doubles.Write(number);
                _doubles.Write(" "u8);
            }
        }

        if (_hasDecimals && _doubles is not null)
        {
            (found ??= new()).Write(_doubles.WrittenSpan);
            found.Write(_doubles.WrittenCount >= DoubleBytesMax ? "* "u8 : []);
            _doubles = null;
        }

        return found is null ? default : found.WrittenSpan;
    }

    private static ReadOnlySpan<byte> SkipString(ReadOnlySpan<byte> json)
    {
        while (json.IndexOfAny((byte)'"', (byte)'\\') is >= 0 and var index)
        {
            if (json[index] == '"')
            {
                return json[(index + 1)..];
            }

            json = json[Math.Min(index + 2, json.Length)..];
        }

        return default;
    }

    private static bool IsPadded(ReadOnlySpan<byte> number) =>
        number is { Length: > SafeDigits } and [.., (byte)'0']
        && number.Contains((byte)'.')
        && !number.ContainsAny("eE"u8)
        && SignificantDigits(number) >= 1e15;

    private static bool IsExact(ReadOnlySpan<byte> number)
    {
        if (number.Length <= SafeDigits && !number.ContainsAny((byte)'e', (byte)'E'))
        {
            return true;
        }

        var culture = CultureInfo.InvariantCulture;
        if (
            !double.TryParse(number, NumberStyles.Float, culture, out var value)
            || !double.IsFinite(value)
        )
        {
            return false;
        }

        if (!number.ContainsAny(".eE"u8))
        {
            return Math.Abs(value) <= SafeIntegerMax;
        }

        Span<byte> shortest = stackalloc byte[32];
        value.TryFormat(shortest, out var length, provider: culture);
        return SignificantDigits(number) == SignificantDigits(shortest[..length]);
    }

    /// <summary>Returns the digits without outer zeros. -1 if a double cannot have that many.</summary>
    private static long SignificantDigits(ReadOnlySpan<byte> number)
    {
        var digits = (number.IndexOfAny("eE"u8) is >= 0 and var end ? number[..end] : number).Trim(
            "-0."u8
        );
        if (digits.Length > 18)
        {
            return -1;
        }

        long value = 0;
        foreach (var digit in digits)
        {
            value = digit == '.' ? value : (value * 10) + (digit - '0');
        }

        return value;
    }
}
