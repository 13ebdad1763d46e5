using System.Globalization;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.History;

/// <summary>Groups invocations by trace and creates a table with one row per trace.</summary>
internal static class TraceList
{
    public static TextTable Of(InvocationList response)
    {
        var table = new TextTable("Trace", "Started", "First function", ">Invocations", ">Failed")
        {
            EmptyText = "No matching traces.",
        };
        var traces = response
            .Invocations.Where(entry => entry.Trace is not null)
            .GroupBy(entry => entry.Trace);
        foreach (var trace in traces)
        {
            var first = trace.MinBy(entry => entry.Started.Time)!;
            table.AddFor(
                first.Tenant,
                trace.Key,
                Units.Time(first.Started),
                new(first.Function, Tone.Strong),
                trace.Count().ToString(CultureInfo.InvariantCulture),
                Phrases.Failures(trace.Count(entry => entry.Outcome != "completed"))
            );
        }

        return table;
    }
}
