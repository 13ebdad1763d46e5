using System.Globalization;
using System.Text.Json;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.History;

/// <summary>Groups invocations by trace and creates a table with one row per trace.</summary>
internal static class TraceList
{
    public static TextTable Of(JsonElement answer)
    {
        var table = new TextTable("Trace", "Started", "First function", ">Invocations", ">Failed")
        {
            EmptyText = "No matching traces.",
        };
        var traces = answer
            .List("invocations")
            .Where(entry => entry.Text("trace") is not null)
            .GroupBy(entry => entry.Text("trace"));
        foreach (var trace in traces)
        {
            var first = trace.MinBy(entry => entry.Time("started"));
            table.Add(
                trace.Key,
                Units.Time(first.Time("started")),
                new(first.Text("function"), Tone.Strong),
                trace.Count().ToString(CultureInfo.InvariantCulture),
                Phrases.Failures(trace.Count(entry => entry.Text("outcome") != "completed"))
            );
        }

        return table;
    }
}
