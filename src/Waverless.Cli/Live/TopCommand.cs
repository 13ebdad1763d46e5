using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Live;

/// <summary><c>waverless top</c>: shows the current load of nodes and functions.</summary>
internal static class TopCommand
{
    private static readonly TimeSpan IntervalDefault = TimeSpan.FromSeconds(2);

    private static readonly Option<TimeSpan?> Interval = Durations.Option(
        "--interval",
        "The time between updates. Default: 2s"
    );

    private static readonly Option<int?> Count = new("--count")
    {
        Description = "The number of updates. Default: until Ctrl+C, or 1 in a pipe",
        HelpName = "N",
    };

    public static Command Create() =>
        new ToolCommand(
            "top",
            "Shows live data about the nodes, the busiest functions and current problems",
            "waverless top",
            "waverless top --count 1 --json"
        )
        {
            Interval,
            Count,
        }.WithAction(RunAsync);

    private static async Task RunAsync(CommandRun run, CancellationToken ct)
    {
        using var screen = run.Output.Screen is null ? null : new LiveScreen(run.Terminal);
        var left = run.Get(Count) ?? (screen is null ? 1 : int.MaxValue);
        var isStream = left > 1;
        for (; left > 0; left--)
        {
            var overview = await run.Node.GetAsync<OverviewInfo>("overview", QueryText.None, ct);
            if (run.Output.IsJson)
            {
                Print(run, overview.Json, isStream);
            }
            else
            {
                var query = QueryText.Of(("limit", 1_000));
                var functions = await run.Node.GetAsync<FunctionList>("functions", query, ct);
                if (screen is null)
                {
                    Overview.Print(run.Output, overview.Value, functions.Value);
                }
                else
                {
                    screen.Draw(output => Overview.Print(output, overview.Value, functions.Value));
                }
            }

            if (left > 1)
            {
                await Task.Delay(run.Get(Interval) ?? IntervalDefault, run.Terminal.Time, ct);
            }
        }
    }

    private static void Print(CommandRun run, JsonElement overview, bool isStream)
    {
        if (isStream)
        {
            run.Output.JsonLine(overview);
        }
        else
        {
            run.Output.Json(overview);
        }
    }
}
