using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Live;

/// <summary><c>waverless series</c>: prints metrics of the last minutes.</summary>
internal static class SeriesCommand
{
    public static Command Create()
    {
        var minutes = new Option<int?>("--minutes")
        {
            Description = "The number of minutes to show. Default: 15",
            HelpName = "N",
        };
        return new ToolCommand(
            "series",
            "Shows recent calls, failures and latencies over time",
            "waverless series --app shop --minutes 60"
        )
        {
            minutes,
            ScopeOptions.App,
            ScopeOptions.Function,
            ScopeOptions.Node,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(
                    ("minutes", run.Get(minutes)),
                    ("app", run.Get(ScopeOptions.App)),
                    ("function", run.Get(ScopeOptions.Function)),
                    ("node", run.Get(ScopeOptions.Node))
                );
                var response = await run.Node.GetAsync<SeriesInfo>("overview/series", query, ct);
                run.Output.PrintResponse(response, TableOf);
            }
        );
    }

    private static TextTable TableOf(SeriesInfo response)
    {
        var table = new TextTable(
            "From",
            ">Calls",
            ">Failed",
            ">Cold",
            ">p50",
            ">p95",
            ">p99",
            ">CPU",
            ">Memory"
        )
        {
            EmptyText = "There is no data for this period.",
        };
        foreach (var point in response.Points)
        {
            table.Add(
                Units.Time(point.Time),
                Units.Count(point.Invocations),
                Phrases.Failures(point.Failures),
                Units.Count(point.ColdStarts),
                Units.Duration(point.P50Ms),
                Units.Duration(point.P95Ms),
                Units.Duration(point.P99Ms),
                Units.Percent(point.Cpu),
                Units.Bytes(point.MemoryBytes)
            );
        }

        return table;
    }
}
