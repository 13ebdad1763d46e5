using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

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
                var answer = await run.Node.GetAsync(path, QueryText.None, ct);
                run.Output.PrintResponse(answer, () => TableOf(answer));
            }
        );
    }

    private static async Task ListAsync(CommandRun run, CancellationToken ct)
    {
        var query = QueryText.Of(("app", run.Get(ScopeOptions.App)), ("limit", InvocationsRead));
        var answer = await run.Node.GetAsync("invocations", query, ct);
        run.Output.PrintResponse(answer, () => TraceList.Of(answer));
    }

    private static TextTable TableOf(JsonElement answer)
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
        var spans = answer.List("spans").ToList();
        var whole = spans.Select(End).DefaultIfEmpty().Max();
        var parents = spans
            .Where(span => span.Text("id") is not null)
            .GroupBy(span => span.Text("id")!)
            .ToDictionary(group => group.Key, group => group.First().Text("parentId"));
        foreach (var span in spans)
        {
            var indent = new string(' ', 2 * DepthOf(span.Text("parentId"), parents));
            table.Add(
                new(indent + span.Text("function"), Tone.Strong),
                span.Text("trigger"),
                Units.Duration(span.Number("startMs")),
                Units.Duration(span.Number("durationMs")),
                new(BarOf(span, whole), Tone.Good),
                Phrases.Outcome(span.Text("outcome")),
                span.Text("node")
            );
        }

        return table;
    }

    private static double End(JsonElement span) =>
        (span.Number("startMs") ?? 0) + (span.Number("durationMs") ?? 0);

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
    private static string BarOf(JsonElement span, double whole)
    {
        var scale = whole > 0 ? BarWidth / whole : 0;
        var from = Math.Clamp((int)((span.Number("startMs") ?? 0) * scale), 0, BarWidth - 1);
        var to = Math.Clamp((int)Math.Ceiling(End(span) * scale), from + 1, BarWidth);
        return new string('.', from) + new string('#', to - from) + new string('.', BarWidth - to);
    }
}
