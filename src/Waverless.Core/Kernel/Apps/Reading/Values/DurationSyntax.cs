using System.Globalization;

namespace Waverless.Apps.Reading;

/// <summary>
/// Parses the durations of manifests, settings and the tool: a number with a unit, such as <c>500ms</c> or
/// <c>1.5h</c>, or <c>[days.]hours:minutes:seconds</c>.
/// </summary>
internal static class DurationSyntax
{
    public const string Expected = "a duration such as 500ms, 30s, 5m, 2h or 1d";

    // 'ms' must be checked before 's', because both end in 's'.
    private static readonly (string Unit, long Ticks)[] Units =
    [
        ("ms", TimeSpan.TicksPerMillisecond),
        ("s", TimeSpan.TicksPerSecond),
        ("m", TimeSpan.TicksPerMinute),
        ("h", TimeSpan.TicksPerHour),
        ("d", TimeSpan.TicksPerDay),
    ];

    /// <summary>
    /// Parses a duration. Returns null if the text is not a duration, is negative or ambiguous, or exceeds
    /// the range of a TimeSpan.
    /// </summary>
    public static TimeSpan? Parse(string text)
    {
        foreach (var (unit, ticks) in Units)
        {
            if (!text.EndsWith(unit, StringComparison.Ordinal))
            {
                continue;
            }

            var digits = text.AsSpan(0, text.Length - unit.Length);
            return
                decimal.TryParse(
                    digits,
                    NumberStyles.AllowDecimalPoint,
                    CultureInfo.InvariantCulture,
                    out var number
                )
                && number <= long.MaxValue / ticks
                ? TimeSpan.FromTicks((long)(number * ticks))
                : null;
        }

        return ParseAsTimeSpan(text) is { Ticks: >= 0 } time && !IsAmbiguous(text, time)
            ? time
            : null;
    }

    /// <summary>Parses a text as .NET does, including ambiguous forms. Null if it is invalid.</summary>
    public static TimeSpan? ParseAsTimeSpan(string text) =>
        TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : null;

    /// <summary>Returns a clause for the message about an ambiguous duration. Null for other texts.</summary>
    public static string? FindAmbiguity(string text) =>
        ParseAsTimeSpan(text) is { } time && IsAmbiguous(text, time)
            ? $"which is ambiguous: .NET reads it as {Format(time)}"
            : null;

    /// <summary>
    /// Formats a duration of whole milliseconds with the largest unit that gives a whole number.
    /// </summary>
    public static string Format(TimeSpan duration)
    {
        var (unit, ticks) = Units.Last(unit =>
            unit.Ticks == TimeSpan.TicksPerMillisecond || duration.Ticks % unit.Ticks == 0
        );
        return string.Create(CultureInfo.InvariantCulture, $"{duration.Ticks / ticks}{unit}");
    }

    // .NET reads 30 as 30 days, 05:00 as 5 hours, and 24:00:00 as 24 days.
    private static bool IsAmbiguous(string text, TimeSpan time) =>
        time != TimeSpan.Zero
        && text.Split(':') is { Length: < 4 } parts
        && !parts[0].Contains('.', StringComparison.Ordinal)
        && (parts.Length < 3 || time.Days != 0);
}
