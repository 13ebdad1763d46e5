using System.Text.RegularExpressions;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>Reads the tables in docs/reference/metrics.md.</summary>
internal static partial class MetricsTable
{
    /// <summary>Returns the meter, name, unit and kind of each metric.</summary>
    public static IEnumerable<(string Meter, string Name, string Unit, string Kind)> Rows()
    {
        var meter = "";
        foreach (
            var line in File.ReadLines(
                Path.Combine(AppContext.BaseDirectory, "docs/reference/metrics.md")
            )
        )
        {
            if (Heading().Match(line) is { Success: true } heading)
            {
                meter = heading.Groups[1].Value;
            }
            else if (Row().Match(line) is { Success: true } row)
            {
                yield return (meter, row.Groups[1].Value, row.Groups[2].Value, row.Groups[3].Value);
            }
        }
    }

    [GeneratedRegex("^## `(Waverless[.a-zA-Z]+)`")]
    private static partial Regex Heading();

    [GeneratedRegex(@"^\| `(waverless\.[a-z_.]+)` \| (\S+) \| (\w+) \|")]
    private static partial Regex Row();
}
