using Waverless.Cli.Apps;
using Waverless.Cli.Clusters;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Live;

/// <summary>
/// Prints the load of the cluster, its problems, its nodes and the busiest functions.
/// </summary>
internal static class Overview
{
    private const int FunctionsMax = 15;

    public static void Print(CommandOutput output, OverviewInfo overview, FunctionList functions)
    {
        var window = overview.Window;
        output.Line(
            new($"{Units.Count(window.RatePerSecond)}/s", Tone.Strong),
            $"  p50 {OrNone(window.P50Ms)}",
            $"  p99 {OrNone(window.P99Ms)}",
            "  failed ",
            Phrases.Failures(window.Failures),
            $"  waiting {Units.Count(overview.Backlog)}",
            "  dead letters ",
            Phrases.Failures(overview.DeadLetters),
            $"  apps {overview.Apps}",
            new($"  {Units.Time(overview.Time)}", Tone.Quiet)
        );
        foreach (var concern in overview.Attention)
        {
            var tone = concern.Severity == "error" ? Tone.Bad : Tone.Warning;
            var where = concern.Function ?? concern.App ?? $"node {concern.Node}";
            var text = concern.Text;
            // Some messages begin with the name of their function, app or node. Do not print the name
            // twice.
            text = text.StartsWith($"{where} ", StringComparison.OrdinalIgnoreCase)
                ? text[(where.Length + 1)..]
                : text;
            output.Line(new("! ", tone), new($"{where} ", Tone.Strong), text);
        }

        output.Table(NodesCommand.TableOf(overview.Nodes));
        var busiest = functions
            .Functions.OrderByDescending(function => function.LastMinute.Invocations)
            .Take(FunctionsMax);
        output.Table(FunctionTable.Of(busiest));
    }

    private static string OrNone(double? ms) => ms is null ? "-" : Units.Duration(ms);
}
