using System.Text.Json;
using Waverless.Cli.Apps;
using Waverless.Cli.Clusters;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Live;

/// <summary>
/// Prints the load of the cluster, its problems, its nodes and the busiest functions.
/// </summary>
internal static class Overview
{
    private const int FunctionsMax = 15;

    public static void Print(CommandOutput output, JsonElement overview, JsonElement functions)
    {
        var window = overview.Member("window") ?? default;
        output.Line(
            new($"{Units.Count(window.Number("ratePerSecond"))}/s", Tone.Strong),
            $"  p50 {OrNone(window.Number("p50Ms"))}",
            $"  p99 {OrNone(window.Number("p99Ms"))}",
            "  failed ",
            Phrases.Failures(window.Number("failures")),
            $"  waiting {Units.Count(overview.Number("backlog"))}",
            "  dead letters ",
            Phrases.Failures(overview.Number("deadLetters")),
            $"  apps {overview.Text("apps")}",
            new($"  {Units.Time(overview.Time("time"))}", Tone.Quiet)
        );
        foreach (var concern in overview.List("attention"))
        {
            var tone = concern.Text("severity") == "error" ? Tone.Bad : Tone.Warning;
            var where =
                concern.Text("function") ?? concern.Text("app") ?? $"node {concern.Text("node")}";
            var text = concern.Text("text") ?? "";
            // Some messages begin with the name of their function, app or node. Do not print the name
            // twice.
            text = text.StartsWith($"{where} ", StringComparison.OrdinalIgnoreCase)
                ? text[(where.Length + 1)..]
                : text;
            output.Line(new("! ", tone), new($"{where} ", Tone.Strong), text);
        }

        output.Table(NodesCommand.TableOf(overview));
        var busiest = functions
            .List("functions")
            .OrderByDescending(function => function.Member("lastMinute")?.Number("invocations"))
            .Take(FunctionsMax);
        output.Table(FunctionTable.Of(busiest));
    }

    private static string OrNone(double? ms) => ms is null ? "-" : Units.Duration(ms);
}
