using System.Globalization;
using System.Net;
using Waverless.Experiments.Results;

namespace Waverless.Experiments.Reports;

/// <summary>Writes a result file as a self-contained HTML page.</summary>
internal static class ReportPage
{
    private static readonly string[] Columns =
    [
        "run",
        "requested /s",
        "completed /s",
        "errors",
        "mean ms",
        "p50 ms",
        "p99 ms",
        "p99.9 ms",
        "max ms",
        "cost per 1,000",
        "cost-performance",
    ];

    public static void Write(TextWriter html, BenchFile file)
    {
        html.WriteLine("<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\">");
        html.WriteLine("<meta name=\"viewport\" content=\"width=device-width\">");
        html.WriteLine(
            $"<title>{Text(file.Title)}</title><style>{ReportStyle.Sheet}</style></head>"
        );
        html.WriteLine($"<body><h1>{Text(file.Title)}</h1>");
        WriteOrigin(html, file);
        WriteTable(html, file.Runs);
        html.WriteLine("<div class=\"plots\">");
        foreach (var plot in RunPlots.Of(file.Runs))
        {
            plot.Write(html);
        }

        html.WriteLine("</div>");
        html.WriteLine(
            "<p>Cost: sum of the nodes' processor seconds and gigabyte seconds. Cost-performance: "
                + "1 / (cost per 1,000 calls x mean latency in seconds); higher is better.</p>"
        );
        html.WriteLine("</body></html>");
    }

    private static void WriteOrigin(TextWriter html, BenchFile file)
    {
        var time = file.Time.UtcDateTime.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);
        html.Write($"<p>{time} UTC");
        if (file.Machine is { } machine)
        {
            var cpu = machine.Cpu is null ? "" : $" ({machine.Cpu})";
            html.WriteLine(
                Text($", {machine.Processors} processors{cpu}, {machine.Os}, {machine.Runtime}")
            );
        }

        html.WriteLine("</p>");
        if (file.Command is { } command)
        {
            html.WriteLine($"<pre>{Text(command)}</pre>");
        }
    }

    private static void WriteTable(TextWriter html, IReadOnlyList<BenchRun> runs)
    {
        html.WriteLine("<div class=\"wide\"><table><thead><tr>");
        var hasNetwork = runs.Any(run => run.NetworkBytesPerCall is not null);
        var columns = hasNetwork ? [.. Columns, "network bytes per call"] : Columns;
        html.WriteLine(string.Concat(columns.Select(column => $"<th>{Text(column)}</th>")));
        html.WriteLine("</tr></thead><tbody>");
        foreach (var run in runs)
        {
            string[] cells =
            [
                run.Name,
                run.RatePerSecond is { } rate ? Figure.Of(rate) : "maximum",
                Figure.Of(run.AchievedPerSecond),
                ErrorsOf(run),
                Figure.Of(run.Latency?.MeanMs),
                Figure.Of(run.Latency?.P50Ms),
                Figure.Of(run.Latency?.P99Ms),
                Figure.Of(run.Latency?.P999Ms),
                Figure.Of(run.Latency?.MaxMs),
                Figure.Of(run.Cost?.PerThousand),
                Figure.Of(run.CostPerformance),
            ];
            cells = hasNetwork ? [.. cells, Figure.Of(run.NetworkBytesPerCall)] : cells;
            html.WriteLine(
                $"<tr>{string.Concat(cells.Select(cell => $"<td>{Text(cell)}</td>"))}</tr>"
            );
        }

        html.WriteLine("</tbody></table></div>");
    }

    private static string ErrorsOf(BenchRun run) =>
        run.Failures is null
            ? "0"
            : string.Join(", ", run.Failures.Select(failure => $"{failure.Value} {failure.Key}"));

    private static string Text(string text) => WebUtility.HtmlEncode(text);
}
