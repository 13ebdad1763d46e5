using System.Globalization;
using Waverless.Events;

namespace Waverless.Hosting.Views;

/// <summary>Formats and parses trace and span ids as defined by W3C Trace Context.</summary>
internal static class TraceText
{
    private const int Digits = 32;

    public static string Of(in TraceRef trace) =>
        string.Create(CultureInfo.InvariantCulture, $"{trace.TraceHigh:x16}{trace.TraceLow:x16}");

    public static string OfSpan(ulong span) => span.ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>
    /// Parses a trace id of 32 hexadecimal digits. Returns null if the text is not valid.
    /// </summary>
    public static (ulong High, ulong Low)? Parse(string text) =>
        text.Length == Digits
        && ParseHalf(text.AsSpan(0, 16)) is { } high
        && ParseHalf(text.AsSpan(16)) is { } low
            ? (high, low)
            : null;

    private static ulong? ParseHalf(ReadOnlySpan<char> digits) =>
        ulong.TryParse(
            digits,
            NumberStyles.AllowHexSpecifier,
            CultureInfo.InvariantCulture,
            out var half
        )
            ? half
            : null;
}
