using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.History;

/// <summary>
/// <c>waverless replay</c>: runs past invocations again, optionally as a dry run.
/// </summary>
internal static class ReplayCommand
{
    private static readonly Argument<string?> Id = new("id")
    {
        Description = "The id of an invocation. Default: all invocations that match the options",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<bool> DryRun = new("--dry-run")
    {
        Description = "Shows what would be written and sent, without committing anything",
    };

    public static Command Create()
    {
        var command = new ToolCommand(
            "replay",
            "Replays one invocation, optionally with different input, or all matching invocations",
            "waverless replay 01J9ZKQ4 --dry-run",
            "waverless replay 01J9ZKQ4 --file fixed.json",
            "waverless replay --app shop --outcome failed --since 1h"
        )
        {
            Id,
            DryRun,
            InputOption.File,
        };
        HistoryFilter.AddTo(command);
        return command.WithAction(
            (run, ct) =>
                run.GetOptional(Id) is { } one ? ReplayAsync(run, one, ct) : ReplayAllAsync(run, ct)
        );
    }

    private static async Task<ExitCode> ReplayAsync(CommandRun run, string id, CancellationToken ct)
    {
        using var input = await run.ReadInputAsync(null, ct);
        var answer = await run.Node.PostAsync(
            $"invocations/{Uri.EscapeDataString(id)}/replay",
            QueryText.Of(("dryRun", run.Get(DryRun))),
            input,
            ct
        );
        if (run.Output.IsJson)
        {
            run.Output.Json(answer);
        }
        else
        {
            Show(run.Output, answer);
        }

        return answer.Text("outcome") == "completed" ? ExitCode.Ok : ExitCode.Failed;
    }

    private static async Task<ExitCode> ReplayAllAsync(CommandRun run, CancellationToken ct)
    {
        var filters = HistoryFilter.Read(run);
        if (filters.ToString().Length == 0)
        {
            throw ToolException.Usage("No invocations are selected. Specify an id or a filter.");
        }

        if (run.Get(DryRun) || run.Get(InputOption.File) is not null)
        {
            throw ToolException.Usage("--dry-run and --file require the id of an invocation.");
        }

        var answer = await run.Node.PostAsync("invocations/replay", filters, null, ct);
        var failed = answer.Number("failed") ?? 0;
        run.Output.PrintResponse(
            answer,
            $"{answer.Text("replayed")} replayed, ",
            new($"{failed} failed", failed > 0 ? Tone.Bad : Tone.Plain),
            answer.Text("next") is null ? "" : "; there are older matches"
        );
        return failed > 0 ? ExitCode.Failed : ExitCode.Ok;
    }

    private static void Show(CommandOutput output, JsonElement answer)
    {
        output.Line(
            Phrases.Outcome(answer.Text("outcome")),
            $" in {Units.Duration(answer.Number("durationMs"))} {answer.Text("error")}"
        );
        if (answer.Member("output") is { } result)
        {
            output.Text(result.Text("text") ?? result.Text("base64") ?? "");
        }

        var effects = new TextTable("Action", "To", "What")
        {
            EmptyText = "Nothing would be written or sent.",
        };
        foreach (var write in answer.List("writes"))
        {
            effects.Add(write.Text("op"), write.Text("key"), write.Text("valueText"));
        }

        foreach (var message in answer.List("messages"))
        {
            effects.Add("message", message.Text("to"), message.Text("text"));
        }

        if (answer.Member("writes") is not null)
        {
            output.Table(effects);
        }
    }
}
