using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.History;

/// <summary>
/// <c>waverless logs</c>: prints the log of functions and nodes, and optionally follows it.
/// </summary>
internal static class LogsCommand
{
    private static readonly Option<bool> Follow = new("--follow", "-f")
    {
        Description = "Keep printing new lines until Ctrl+C",
    };

    private static readonly Option<string?> Level = new("--level")
    {
        Description = "The lowest level to show: debug, information, warning or error",
        HelpName = "LEVEL",
    };

    private static readonly Option<string?> Since = Timestamps.Option(
        "--since",
        "The earliest time"
    );

    public static Command Create() =>
        new ToolCommand(
            "logs",
            "Prints the latest log lines of functions and nodes",
            "waverless logs -f --app shop",
            "waverless logs --level warning --limit 500"
        )
        {
            Follow,
            Level,
            ScopeOptions.App,
            ScopeOptions.Function,
            ScopeOptions.Node,
            ScopeOptions.Text,
            Since,
            PageOptions.Limit,
        }.WithAction(RunAsync);

    private static async Task RunAsync(CommandRun run, CancellationToken ct)
    {
        // Open the stream before reading the past lines, so that no line is missed in between.
        using var events = run.Get(Follow)
            ? await run.Node.ListenAsync("logs/stream", QueryOf(run, null), ct)
            : null;
        var limit = run.Get(PageOptions.Limit);
        var response = await run.Node.GetAsync<LogLineList>("logs", QueryOf(run, limit), ct);
        if (run.Output.IsJson && events is null)
        {
            run.Output.Json(response.Json);
            return;
        }

        var shown = new HashSet<string>();
        foreach (var json in response.JsonOf("lines"))
        {
            var line = new NodeResponse<LogLineInfo>(json);
            LogLine.Print(run.Output, line);
            shown.Add(KeyOf(line.Value));
        }

        run.Output.NoteUnresponsive(response);
        if (events is null)
        {
            if (shown.Count == 0)
            {
                run.Output.Note("No matching log lines.");
            }

            return;
        }

        await foreach (var next in events.ReadAsync(ct))
        {
            var line = new NodeResponse<LogLineInfo>(next.Data);
            if (!shown.Remove(KeyOf(line.Value)))
            {
                LogLine.Print(run.Output, line);
            }
        }
    }

    private static string KeyOf(LogLineInfo line) => $"{line.Time.Text} {line.Text}";

    private static QueryText QueryOf(CommandRun run, int? limit) =>
        QueryText.Of(
            ("app", run.Get(ScopeOptions.App)),
            ("function", run.Get(ScopeOptions.Function)),
            ("level", run.Get(Level)),
            ("node", run.Get(ScopeOptions.Node)),
            ("text", run.Get(ScopeOptions.Text)),
            ("since", run.GetTimestamp(Since)),
            ("limit", limit)
        );
}
