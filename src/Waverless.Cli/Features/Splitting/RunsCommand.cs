using System.CommandLine;
using Waverless.Apps;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Events;

/// <summary><c>waverless runs</c>: lists, shows and cancels the runs of a function that splits.</summary>
internal static class RunsCommand
{
    private static readonly Argument<string> Function = new("function")
    {
        Description = "The function that splits: app/function",
    };

    private static readonly Argument<string> Name = new("name")
    {
        Description = "The name of the run, from 'list'",
    };

    private static readonly Option<string?> State = new("--state")
    {
        Description =
            "receiving, running, ending, succeeded, failed or cancelled. Separate several by commas",
        HelpName = "STATE",
    };

    public static Command Create() =>
        new ToolCommand(
            "runs",
            "Lists, shows and cancels the runs of a function that splits its input",
            "waverless runs list words/map"
        )
        {
            new ToolCommand(
                "list",
                "Lists the runs of a function that splits, by name",
                "waverless runs list words/map --state receiving,running"
            )
            {
                Function,
                State,
                PageOptions.Limit,
                PageOptions.After,
            }.WithAction(ListAsync),
            new ToolCommand(
                "show",
                "Shows a run with its outputs or its failed part",
                "waverless runs show words/map book"
            )
            {
                Function,
                Name,
            }.WithAction(ShowAsync),
            new ToolCommand(
                "cancel",
                "Cancels a run that has not ended",
                "waverless runs cancel words/map book"
            )
            {
                Function,
                Name,
            }.WithAction(CancelAsync),
        };

    private static async Task ListAsync(CommandRun run, CancellationToken ct)
    {
        var query = QueryText.Of([
            ("state", run.Get(State)),
            ("limit", run.Get(PageOptions.Limit)),
            ("after", run.Get(PageOptions.After)),
        ]);
        var response = await run.Node.GetAsync<SplitRunList>(PathOfFunction(run), query, ct);
        run.Output.PrintResponse(response, TableOf);
        run.NoteNext(response.Value);
    }

    private static async Task ShowAsync(CommandRun run, CancellationToken ct)
    {
        var (found, json) = await run.Node.GetAsync<SplitRunInfo>(PathOf(run), QueryText.None, ct);
        if (run.Output.IsJson)
        {
            run.Output.Json(json);
            return;
        }

        run.Output.Members(
            ("name", found.Name),
            ("state", found.State),
            ("progress", ProgressOf(found)),
            ("input", InputOf(found)),
            ("started at", found.StartedAt),
            ("ended at", found.EndedAt),
            ("failed function", found.FailedFunction),
            ("failed part", found.FailedPart),
            ("error", found.Error),
            ("outputs", found.Outputs)
        );
    }

    private static async Task CancelAsync(CommandRun run, CancellationToken ct)
    {
        var response = await run.Node.SendJsonAsync<CancelResult>(
            HttpMethod.Delete,
            PathOf(run),
            QueryText.None,
            null,
            ct
        );
        run.Output.PrintResponse(
            response,
            response.Value.Cancelled ? "cancellation requested" : "the run had already ended"
        );
    }

    // A URL would resolve these names to the path of another operation.
    private static string PathOf(CommandRun run) =>
        run.Get(Name) is "" or "." or ".."
            ? throw ToolException.Usage($"'{run.Get(Name)}' is not the name of a run.")
            : $"{PathOfFunction(run)}/{Uri.EscapeDataString(run.Get(Name))}";

    private static string PathOfFunction(CommandRun run) =>
        FunctionAddress.TryParse(run.Get(Function), out var address)
            ? $"runs/{Uri.EscapeDataString(address.App)}/{Uri.EscapeDataString(address.Function)}"
            : throw ToolException.Usage(
                $"'{run.Get(Function)}' is not the address of a function; expected app/function."
            );

    private static TextTable TableOf(SplitRunList response)
    {
        var table = new TextTable("Name", "State", "Progress", ">Input", "Started", "Error")
        {
            EmptyText = "No runs.",
        };
        foreach (var run in response.Runs)
        {
            table.Add(
                new(run.Name, Tone.Strong),
                new(run.State, run.State == "failed" ? Tone.Bad : Tone.Plain),
                ProgressOf(run),
                InputOf(run),
                Units.Time(run.StartedAt),
                run.Error
            );
        }

        return table;
    }

    private static string? InputOf(SplitRunInfo run) =>
        run.Stages[0].Total is null ? null : Units.Bytes(run.InputBytes);

    private static string ProgressOf(SplitRunInfo run) =>
        string.Join(
            ", ",
            from stage in run.Stages
            let total = stage.Total is { } known ? $"{known}" : "?"
            select $"{stage.Function} {stage.Done}/{total}"
        );
}
