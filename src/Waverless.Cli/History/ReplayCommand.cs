using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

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
        var response = await run.Node.PostAsync<ReplayInfo>(
            $"invocations/{Uri.EscapeDataString(id)}/replay",
            QueryText.Of(("dryRun", run.Get(DryRun))),
            input,
            ct
        );
        if (run.Output.IsJson)
        {
            run.Output.Json(response.Json);
        }
        else
        {
            Show(run.Output, response.Value);
        }

        return response.Value.Outcome == "completed" ? ExitCode.Ok : ExitCode.Failed;
    }

    private static async Task<ExitCode> ReplayAllAsync(CommandRun run, CancellationToken ct)
    {
        var filters = HistoryFilter.Read(run);
        if (filters.ToString().Length == 0 && run.Get(ScopeOptions.Tenant) is null)
        {
            throw ToolException.Usage("No invocations are selected. Specify an id or a filter.");
        }

        if (run.Get(DryRun) || run.Get(InputOption.File) is not null)
        {
            throw ToolException.Usage("--dry-run and --file require the id of an invocation.");
        }

        var response = await run.Node.PostAsync<ReplayAllResult>(
            "invocations/replay",
            filters,
            null,
            ct
        );
        var failed = response.Value.Failed;
        run.Output.PrintResponse(
            response,
            $"{response.Value.Replayed} replayed, ",
            new($"{failed} failed", failed > 0 ? Tone.Bad : Tone.Plain),
            response.Value.Next is null ? "" : "; there are older matches"
        );
        return failed > 0 ? ExitCode.Failed : ExitCode.Ok;
    }

    private static void Show(CommandOutput output, ReplayInfo response)
    {
        output.Line(
            Phrases.Outcome(response.Outcome),
            $" in {Units.Duration(response.DurationMs)} {response.Error}"
        );
        if (response.Output is { } result)
        {
            output.Text(result.Text ?? result.Base64 ?? "");
        }

        var effects = new TextTable("Action", "To", "What")
        {
            EmptyText = "Nothing would be written or sent.",
        };
        foreach (var write in response.Writes ?? [])
        {
            effects.Add(write.Op, write.Key, write.ValueText);
        }

        foreach (var message in response.Messages ?? [])
        {
            effects.Add("message", message.To, message.Text);
        }

        if (response.Writes is not null)
        {
            output.Table(effects);
        }
    }
}
