using System.Globalization;
using System.Text.RegularExpressions;

namespace Waverless.AspNetCore.Telemetry;

/// <summary>The metrics of a node by series.</summary>
internal sealed partial class Scrape
{
    private readonly List<(string Name, Dictionary<string, string> Labels, double Value)> _series;

    private Scrape(string text) =>
        _series = [
            .. text.Split('\n')
                .Select(line => Series().Match(line))
                .Where(series => series.Success)
                .Select(series =>
                    (
                        series.Groups["name"].Value,
                        Label()
                            .Matches(series.Groups["labels"].Value)
                            .ToDictionary(l => l.Groups[1].Value, l => l.Groups[2].Value),
                        double.Parse(series.Groups["value"].Value, CultureInfo.InvariantCulture)
                    )
                ),
        ];

    public override string ToString() =>
        string.Join(
            '\n',
            _series.Select(one => $"{one.Name}{string.Concat(one.Labels)} {one.Value}")
        );

    public static async Task<Scrape> OfAsync(HttpClient node) =>
        new(await node.GetStringAsync("/metrics"));

    /// <summary>
    /// Reads the metrics until they meet a condition. The exporter caches its responses for up to 300 ms.
    /// </summary>
    public static async Task<Scrape> UntilAsync(HttpClient node, Func<Scrape, bool> holds) =>
        await Eventually.ReadAsync(() => OfAsync(node), holds);

    /// <summary>
    /// Returns the sum of the series with the given labels. Null if there are none.
    /// </summary>
    public double? Sum(string name, params (string Name, string Value)[] labels)
    {
        var found = _series
            .Where(series =>
                series.Name == name
                && labels.All(label => series.Labels.GetValueOrDefault(label.Name) == label.Value)
            )
            .ToList();
        return found.Count == 0 ? null : found.Sum(series => series.Value);
    }

    /// <summary>Returns all values of a label.</summary>
    public IReadOnlyCollection<string> ValuesOf(string label) =>
        [
            .. _series
                .Select(series => series.Labels.GetValueOrDefault(label))
                .OfType<string>()
                .Distinct(),
        ];

    [GeneratedRegex(@"^(?<name>[a-z_]+)\{(?<labels>.*)\} (?<value>\S+)$")]
    private static partial Regex Series();

    [GeneratedRegex("([a-z_]+)=\"((?:[^\"\\\\]|\\\\.)*)\"")]
    private static partial Regex Label();
}
