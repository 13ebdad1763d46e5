using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Data;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Events;

/// <summary>
/// <c>waverless deadletters</c>: manages events whose processing has failed permanently.
/// </summary>
internal static class DeadLettersCommand
{
    private const string Path = "dead-letters";

    public static Command Create() =>
        new ToolCommand(
            "deadletters",
            "Lists, shows, replays and drops events that failed permanently",
            "waverless deadletters list --app shop"
        )
        {
            CreateList(),
            CreateShow(),
            CreateChange<ReplayedCount>(
                "replay",
                count => $"{count.Replayed} replayed",
                "Replays one dead letter, or all that match the options",
                "waverless deadletters replay --app shop --error timed_out"
            ),
            CreateChange<DroppedCount>(
                "drop",
                count => $"{count.Dropped} dropped",
                "Permanently deletes one dead letter, or all that match the options",
                "waverless deadletters drop --app shop --older-than 7d"
            ),
        };

    private static ToolCommand CreateList()
    {
        var command = new ToolCommand(
            "list",
            "Lists dead letters and parked events",
            "waverless deadletters list --app shop --error timed_out"
        )
        {
            PageOptions.Limit,
            PageOptions.After,
        };
        DeadLetterFilter.AddTo(command);
        return command.WithAction(
            async (run, ct) =>
            {
                var limit = run.Get(PageOptions.Limit);
                var query = DeadLetterFilter.Read(run, limit, run.Get(PageOptions.After));
                var response = await run.Node.GetAsync<DeadLetterList>(Path, query, ct);
                run.Output.PrintResponse(response, TableOf);
                run.NoteNext(response.Value);
            }
        );
    }

    private static ToolCommand CreateShow()
    {
        var id = new Argument<string>("id") { Description = "The id, from 'list'" };
        return new ToolCommand(
            "show",
            "Shows a dead letter with its payload and all errors",
            "waverless deadletters show 0-17-2"
        )
        {
            id,
        }.WithAction(
            async (run, ct) =>
            {
                var path = $"{Path}/{Uri.EscapeDataString(run.Get(id))}";
                var letter = await run.Node.GetAsync<DeadLetterDetail>(path, QueryText.None, ct);
                if (run.Output.IsJson)
                {
                    run.Output.Json(letter.Json);
                    return;
                }

                Show(run.Output, letter.Value);
            }
        );
    }

    private static ToolCommand CreateChange<T>(
        string verb,
        Func<T, string> textOf,
        string description,
        string example
    )
    {
        var id = new Argument<string?>("id")
        {
            Description = "The id of a dead letter. Default: all that match the options",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new ToolCommand(verb, description, example) { id };
        DeadLetterFilter.AddTo(command);
        return command.WithAction(
            async (run, ct) =>
            {
                var filter = DeadLetterFilter.Read(run);
                var (method, path, query) = run.GetOptional(id) switch
                {
                    null => (HttpMethod.Post, verb, filter),
                    var one when verb == "drop" => (
                        HttpMethod.Delete,
                        Uri.EscapeDataString(one),
                        QueryText.None
                    ),
                    var one => (
                        HttpMethod.Post,
                        $"{Uri.EscapeDataString(one)}/{verb}",
                        QueryText.None
                    ),
                };
                var response = await run.Node.SendJsonAsync<T>(
                    method,
                    $"{Path}/{path}",
                    query,
                    null,
                    ct
                );
                run.Output.PrintResponse(response, textOf(response.Value));
            }
        );
    }

    private static TextTable TableOf(DeadLetterList response)
    {
        var table = new TextTable("Id", "Function", "Key", "Error", ">Attempts", "Failed", "Reason")
        {
            EmptyText = "No dead letters.",
        };
        foreach (var letter in response.DeadLetters)
        {
            table.AddFor(
                letter.Tenant,
                letter.Id,
                letter.Function,
                KeyText.Of(letter.Key, letter.KeyBase64),
                new(letter.Error, letter.Parked ? Tone.Warning : Tone.Bad),
                $"{letter.Attempts}",
                Units.Time(letter.FailedAt),
                letter.Reason
            );
        }

        return table;
    }

    private static void Show(CommandOutput output, DeadLetterDetail letter)
    {
        output.Members(
            ("id", letter.Id),
            ("function", letter.Function),
            ("tenant", letter.Tenant),
            ("event", letter.Event),
            ("kind", letter.Kind),
            ("key", letter.Key),
            ("key base64", letter.KeyBase64),
            ("parked", letter.Parked),
            ("attempts", letter.Attempts),
            ("created at", letter.CreatedAt),
            ("failed at", letter.FailedAt),
            ("payload", letter.Payload),
            ("payload base64", letter.PayloadBase64)
        );
        var errors = new TextTable(">Attempt", "At", "Error", "Reason")
        {
            EmptyText = "No errors.",
        };
        foreach (var error in letter.Errors)
        {
            errors.Add(
                $"{error.Attempt}",
                Units.Time(error.At),
                new(error.Error, Tone.Bad),
                error.Reason
            );
        }

        output.Table(errors);
        output.StackTrace(letter.StackTrace);
    }
}
