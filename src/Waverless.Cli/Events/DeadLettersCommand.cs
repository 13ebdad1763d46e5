using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Data;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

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
            CreateChange(
                "replay",
                "Replays one dead letter, or all that match the options",
                "waverless deadletters replay --app shop --error timed_out"
            ),
            CreateChange(
                "drop",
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
                var answer = await run.Node.GetAsync(Path, query, ct);
                run.Output.PrintResponse(answer, () => TableOf(answer));
                run.NoteNext(answer);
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
                var letter = await run.Node.GetAsync(path, QueryText.None, ct);
                if (run.Output.IsJson)
                {
                    run.Output.Json(letter);
                    return;
                }

                Show(run.Output, letter);
            }
        );
    }

    private static ToolCommand CreateChange(string verb, string description, string example)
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
                var query = DeadLetterFilter.Read(run);
                var answer = run.GetOptional(id) is { } one
                    ? await ChangeOneAsync(run.Node, verb, one, ct)
                    : await run.Node.PostAsync($"{Path}/{verb}", query, null, ct);
                var done = verb == "replay" ? "replayed" : "dropped";
                run.Output.PrintResponse(answer, $"{answer.Text(done)} {done}");
            }
        );
    }

    private static Task<JsonElement> ChangeOneAsync(
        NodeClient node,
        string verb,
        string id,
        CancellationToken ct
    )
    {
        var path = $"{Path}/{Uri.EscapeDataString(id)}";
        return verb == "replay"
            ? node.PostAsync(path + "/replay", QueryText.None, null, ct)
            : node.SendJsonAsync(HttpMethod.Delete, path, QueryText.None, null, ct);
    }

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable("Id", "Function", "Key", "Error", ">Attempts", "Failed", "Reason")
        {
            EmptyText = "No dead letters.",
        };
        foreach (var letter in answer.List("deadLetters"))
        {
            table.Add(
                letter.Text("id"),
                letter.Text("function"),
                KeyText.Of(letter),
                new(letter.Text("error"), letter.Flag("parked") ? Tone.Warning : Tone.Bad),
                letter.Text("attempts"),
                Units.Time(letter.Time("failedAt")),
                letter.Text("reason")
            );
        }

        return table;
    }

    private static void Show(CommandOutput output, JsonElement letter)
    {
        output.Members(
            letter,
            "id",
            "function",
            "event",
            "kind",
            "key",
            "keyBase64",
            "parked",
            "attempts",
            "createdAt",
            "failedAt",
            "payload",
            "payloadBase64"
        );
        var errors = new TextTable(">Attempt", "At", "Error", "Reason")
        {
            EmptyText = "No errors.",
        };
        foreach (var error in letter.List("errors"))
        {
            errors.Add(
                error.Text("attempt"),
                Units.Time(error.Time("at")),
                new(error.Text("error"), Tone.Bad),
                error.Text("reason")
            );
        }

        output.Table(errors);
        output.StackTrace(letter);
    }
}
