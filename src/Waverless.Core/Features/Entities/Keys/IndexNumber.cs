using System.Globalization;
using Waverless.Kv;

namespace Waverless.Entities.Keys;

/// <summary>
/// Encodes numbers so that their bytes sort by value. Equal integers and decimals have the same
/// encoding.
/// </summary>
/// <remarks>
/// The encoding consists of the sign, the exponent and the digits. The exponent is 50 plus the number
/// of digits before the decimal point. The digits of a negative number are complemented.
/// </remarks>
internal static class IndexNumber
{
    private const byte Negative = (byte)'1';
    private const byte Zero = (byte)'2';
    private const byte Positive = (byte)'3';

    // Terminates a negative number. Sorts after all digits, so that -1.25 sorts before -1.2.
    private const byte NegativeEnd = (byte)'~';

    private const int ExponentOffset = 50;

    public static void Write(KeyBuffer into, decimal value)
    {
        Span<int> bits = stackalloc int[4];
        decimal.GetBits(value, bits);
        var digits =
            ((UInt128)(uint)bits[2] << 64) | ((UInt128)(uint)bits[1] << 32) | (uint)bits[0];
        Write(into, digits, (bits[3] >> 16) & 0xFF, value < 0);
    }

    public static void Write(KeyBuffer into, long value) =>
        Write(into, value < 0 ? (UInt128)(-(Int128)value) : (UInt128)value, 0, value < 0);

    /// <summary>
    /// Encodes a floating-point number so that its bytes sort by value. NaN sorts first, as in .NET.
    /// </summary>
    public static void Write(KeyBuffer into, double value)
    {
        // Adding zero changes -0.0 to 0.0, so that these two equal values get the same encoding.
        var bits = BitConverter.DoubleToInt64Bits(value + 0.0);
        var sortable = double.IsNaN(value) ? 0UL : (ulong)(bits < 0 ? ~bits : bits ^ long.MinValue);
        into.Write(sortable, "X16");
    }

    private static void Write(KeyBuffer into, UInt128 digits, int scale, bool isNegative)
    {
        if (digits == 0)
        {
            into.Write(Zero);
            return;
        }

        Span<byte> text = stackalloc byte[40];
        _ = digits.TryFormat(text, out var length, default, CultureInfo.InvariantCulture);
        var exponent = ExponentOffset + length - scale;
        text = text[..length].TrimEnd((byte)'0');
        if (!isNegative)
        {
            into.Write(Positive);
            into.Write(exponent, "D2");
            into.Write(text);
            return;
        }

        into.Write(Negative);
        into.Write(99 - exponent, "D2");
        foreach (var digit in text)
        {
            into.Write((byte)('0' + '9' - digit));
        }

        into.Write(NegativeEnd);
    }
}
