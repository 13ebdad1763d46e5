using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Apps;

/// <summary>
/// Creates a table of functions with their triggers and their statistics of the last minute.
/// </summary>
internal static class FunctionTable
{
    public static TextTable Of(IEnumerable<JsonElement> functions)
    {
        var table = new TextTable(
            "Function",
            "Started by",
            ">Calls/min",
            ">Failed",
            ">Cold",
            ">p50",
            ">p99",
            ">Calls"
        )
        {
            EmptyText = "No functions.",
        };
        foreach (var function in functions)
        {
            var minute = function.Member("lastMinute") ?? default;
            var total = function.Member("total") ?? default;
            table.Add(
                new(function.Text("function"), Tone.Strong),
                string.Join(", ", TriggersOf(function)),
                Units.Count(minute.Number("invocations")),
                Phrases.Failures(minute.Number("failures")),
                Units.Count(minute.Number("coldStarts")),
                Units.Duration(minute.Number("p50Ms")),
                Units.Duration(minute.Number("p99Ms")),
                Units.Count(total.Number("invocations"))
            );
        }

        return table;
    }

    private static IEnumerable<string> TriggersOf(JsonElement function)
    {
        foreach (var route in function.List("http"))
        {
            yield return route.Text("method")?.ToUpperInvariant() ?? "HTTP";
        }

        if (function.Flag("rpc"))
        {
            yield return "rpc";
        }

        foreach (var trigger in function.List("triggers"))
        {
            yield return $"{trigger.Text("kind")} {trigger.Text("on")}".TrimEnd();
        }
    }
}
