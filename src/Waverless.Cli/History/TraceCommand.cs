using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.History;

/// <summary>
/// <c>waverless trace</c>: shows all invocations that one call started, on all nodes.
/// </summary>
internal static class TraceCommand
{
    private const int BarWidth = 40;
    private const int InvocationsRead = 1_000;

    public static Command Create()
    {
        var trace = new Argument<string?>("trace")
        {
            Description =
                "The trace id, from 'history' or 'invoke --json'. Omit to list the latest traces",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return new ToolCommand(
            "trace",
            "Shows all invocations that one call started, with their times and nodes",
            "waverless trace --app shop",
            "waverless trace 4bf92f3577b34da6a3ce929d0e0e4736"
        )
        {
            trace,
            ScopeOptions.App,
        }.WithAction(
            async (run, ct) =>
            {
                if (run.GetOptional(trace) is not { } id)
                {
                    await ListAsync(run, ct);
                    return;
                }

                var path = "traces/" + Uri.EscapeDataString(id);
                var response = await run.Node.GetAsync<TraceInfo>(path, QueryText.None, ct);
                run.Output.PrintResponse(response, TableOf);
            }
        );
    }

    private static async Task ListAsync(CommandRun run, CancellationToken ct)
    {
        var query = QueryText.Of(("app", run.Get(ScopeOptions.App)), ("limit", InvocationsRead));
        var response = await run.Node.GetAsync<InvocationList>("invocations", query, ct);
        run.Output.PrintResponse(response, TraceList.Of);
    }

    private static TextTable TableOf(TraceInfo response)
    {
        var table = new TextTable(
            "Function",
            "Trigger",
            ">Start",
            ">Took",
            "When",
            "Outcome",
            ">Node"
        )
        {
            EmptyText = "There are no invocations with this trace id.",
        };
        var spans = response.Spans;
        var whole = spans.Select(End).DefaultIfEmpty().Max();
        var parents = spans
            .GroupBy(span => span.Id)
            .ToDictionary(group => group.Key, group => group.First().ParentId);
        foreach (var span in spans)
        {
            var indent = new string(' ', 2 * DepthOf(span.ParentId, parents));
            table.AddFor(
                span.Tenant,
                new(indent + span.Function, Tone.Strong),
                span.Trigger,
                Units.Duration(span.StartMs),
                Units.Duration(span.DurationMs),
                new(BarOf(span, whole), Tone.Good),
                Phrases.Outcome(span.Outcome),
                $"{span.Node}"
            );
        }

        return table;
    }

    private static double End(SpanInfo span) => span.StartMs + span.DurationMs;

    /// <summary>
    /// Returns the depth of an invocation in the trace. The depth is limited, because parents may
    /// form a cycle.
    /// </summary>
    private static int DepthOf(string? parent, Dictionary<string, string?> parents)
    {
        var depth = 0;
        while (parent is not null && parents.TryGetValue(parent, out parent) && depth < BarWidth)
        {
            depth++;
        }

        return depth;
    }

    /// <summary>
    /// Draws the start and the duration of an invocation, relative to the whole trace.
    /// </summary>
    private static string BarOf(SpanInfo span, double whole)
    {
        var scale = whole > 0 ? BarWidth / whole : 0;
        var from = Math.Clamp((int)(span.StartMs * scale), 0, BarWidth - 1);
        var to = Math.Clamp((int)Math.Ceiling(End(span) * scale), from + 1, BarWidth);
        return new string('.', from) + new string('#', to - from) + new string('.', BarWidth - to);
    }
}
