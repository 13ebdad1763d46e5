using System.Globalization;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Terminals;

/// <summary>Formats numbers with units.</summary>
internal static class Units
{
    private const double MinuteMs = 60_000;
    private static readonly string[] Sizes = ["B", "KiB", "MiB", "GiB", "TiB"];

    /// <summary>Formats a time in UTC.</summary>
    public static string Time(DateTimeOffset? time) =>
        time?.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture) ?? "";

    public static string Time(Timestamp? time) => Time(time?.Time);

    public static string Duration(double? ms) =>
        ms switch
        {
            null => "",
            < 1 => Format(ms.Value * 1_000, "us"),
            < 1_000 => Format(ms.Value, "ms"),
            < MinuteMs => Format(ms.Value / 1_000, "s"),
            < 60 * MinuteMs => Format(ms.Value / MinuteMs, "min"),
            < 48 * 60 * MinuteMs => Format(ms.Value / MinuteMs / 60, "h"),
            _ => Format(ms.Value / MinuteMs / 60 / 24, "d"),
        };

    public static string Bytes(double? bytes)
    {
        if (bytes is not { } left)
        {
            return "";
        }

        var size = 0;
        while (left >= 1_024 && size < Sizes.Length - 1)
        {
            left /= 1_024;
            size++;
        }

        return Format(left, Sizes[size]);
    }

    public static string Count(double? count) =>
        count?.ToString("#,0.##", CultureInfo.InvariantCulture) ?? "";

    /// <summary>Returns a count with its noun: <c>1 file</c>, <c>2 files</c>.</summary>
    public static string Count(double? count, string noun) =>
        $"{Count(count)} {noun}{(count == 1 ? "" : "s")}";

    /// <summary>Formats a fraction as a percentage.</summary>
    public static string Percent(double? part) =>
        part?.ToString("0%", CultureInfo.InvariantCulture) ?? "";

    private static string Format(double number, string unit) =>
        number.ToString(
            number < 10 ? "0.##"
                : number < 100 ? "0.#"
                : "0",
            CultureInfo.InvariantCulture
        )
        + " "
        + unit;
}
