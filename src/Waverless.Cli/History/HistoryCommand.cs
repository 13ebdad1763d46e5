using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.History;

/// <summary><c>waverless history</c>: lists past invocations or shows one of them.</summary>
internal static class HistoryCommand
{
    public static Command Create()
    {
        var id = new Argument<string?>("id")
        {
            Description = "The invocation to show, with its input, output and log",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new ToolCommand(
            "history",
            "Lists invocations, newest first, or shows a single invocation",
            "waverless history --app shop --outcome failed --since 1h",
            "waverless history 01J9ZKQ4"
        )
        {
            id,
            PageOptions.After,
        };
        HistoryFilter.AddTo(command);
        return command.WithAction(
            (run, ct) =>
                run.GetOptional(id) is { } one ? ShowAsync(run, one, ct) : ListAsync(run, ct)
        );
    }

    private static async Task ListAsync(CommandRun run, CancellationToken ct)
    {
        var query = HistoryFilter.Read(run, run.Get(PageOptions.After));
        var answer = await run.Node.GetAsync("invocations", query, ct);
        run.Output.PrintResponse(answer, () => TableOf(answer));
        run.NoteNext(answer);
    }

    private static async Task ShowAsync(CommandRun run, string id, CancellationToken ct)
    {
        var path = "invocations/" + Uri.EscapeDataString(id);
        var entry = await run.Node.GetAsync(path, QueryText.None, ct);
        if (run.Output.IsJson)
        {
            run.Output.Json(entry);
            return;
        }

        run.Output.Members(
            entry,
            "id",
            "function",
            "version",
            "node",
            "trigger",
            "cause",
            "attempt",
            "started",
            "durationMs",
            "coldStart",
            "outcome",
            "error",
            "trace"
        );
        run.Output.StackTrace(entry);
        Show(run.Output, "input", entry);
        Show(run.Output, "output", entry);
        foreach (var line in entry.List("logs"))
        {
            LogLine.Print(run.Output, line);
        }
    }

    private static void Show(CommandOutput output, string name, JsonElement entry)
    {
        if (entry.Member(name) is { } payload)
        {
            var end = payload.Flag("truncated") ? " ..." : "";
            output.Line(new Phrase(name + ":", Tone.Quiet));
            output.Text((payload.Text("text") ?? payload.Text("base64")) + end);
        }
    }

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable(
            "Id",
            "Started",
            "Function",
            "Trigger",
            ">Took",
            "Outcome",
            ">Node",
            "Error"
        )
        {
            EmptyText = "No matching invocations.",
        };
        foreach (var entry in answer.List("invocations"))
        {
            table.Add(
                entry.Text("id"),
                Units.Time(entry.Time("started")),
                new(entry.Text("function"), Tone.Strong),
                entry.Text("trigger"),
                Units.Duration(entry.Number("durationMs")),
                Phrases.Outcome(entry.Text("outcome")),
                entry.Text("node"),
                entry.Text("error")
            );
        }

        return table;
    }
}
