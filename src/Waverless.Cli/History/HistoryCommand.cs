using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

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
        var response = await run.Node.GetAsync<InvocationList>("invocations", query, ct);
        run.Output.PrintResponse(response, TableOf);
        run.NoteNext(response.Value);
    }

    private static async Task ShowAsync(CommandRun run, string id, CancellationToken ct)
    {
        var path = "invocations/" + Uri.EscapeDataString(id);
        var (entry, json) = await run.Node.GetAsync<InvocationDetail>(path, QueryText.None, ct);
        if (run.Output.IsJson)
        {
            run.Output.Json(json);
            return;
        }

        run.Output.Members(
            ("id", entry.Id),
            ("function", entry.Function),
            ("tenant", entry.Tenant),
            ("version", entry.Version),
            ("node", entry.Node),
            ("placement", entry.Placement),
            ("fetched", entry.FetchedBytes is { } bytes ? Units.Bytes(bytes) : null),
            ("trigger", entry.Trigger),
            ("cause", UserData.Of(ApiJson.Write(entry.Cause))),
            ("attempt", entry.Attempt),
            ("started", entry.Started),
            ("duration", Units.Duration(entry.DurationMs)),
            ("cold start", entry.ColdStart),
            ("outcome", entry.Outcome),
            ("error", entry.Error),
            ("trace", entry.Trace)
        );
        run.Output.StackTrace(entry.StackTrace);
        Show(run.Output, "input", entry.Input);
        Show(run.Output, "output", entry.Output);
        foreach (var line in entry.Logs)
        {
            LogLine.Print(run.Output, line.Time, line.Level, line.Category, line.Text);
        }
    }

    private static void Show(CommandOutput output, string name, PayloadInfo? payload)
    {
        if (payload is not null)
        {
            var end = payload.Truncated ? " ..." : "";
            output.Line(new Phrase(name + ":", Tone.Quiet));
            output.Text((payload.Text ?? payload.Base64) + end);
        }
    }

    private static TextTable TableOf(InvocationList response)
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
        foreach (var entry in response.Invocations)
        {
            table.AddFor(
                entry.Tenant,
                entry.Id,
                Units.Time(entry.Started),
                new(entry.Function, Tone.Strong),
                entry.Trigger,
                Units.Duration(entry.DurationMs),
                Phrases.Outcome(entry.Outcome),
                $"{entry.Node}",
                entry.Error
            );
        }

        return table;
    }
}
