using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary>
/// Creates a table of functions with their triggers and their statistics of the last minute.
/// </summary>
internal static class FunctionTable
{
    public static TextTable Of(IEnumerable<FunctionInfo> functions)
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
            var minute = function.LastMinute;

            table.Add(
                new(function.Function, Tone.Strong),
                string.Join(", ", TriggersOf(function)),
                Units.Count(minute.Invocations),
                Phrases.Failures(minute.Failures),
                Units.Count(minute.ColdStarts),
                Units.Duration(minute.P50Ms),
                Units.Duration(minute.P99Ms),
                Units.Count(function.Total.Invocations)
            );
        }

        return table;
    }

    private static IEnumerable<string> TriggersOf(FunctionInfo function)
    {
        foreach (var route in function.Http)
        {
            yield return route.Method.ToUpperInvariant();
        }

        if (function.Rpc)
        {
            yield return "rpc";
        }

        foreach (var trigger in function.Triggers)
        {
            yield return $"{trigger.Kind} {trigger.On}".TrimEnd();
        }
    }
}
