using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.Events;

/// <summary><c>waverless jobs</c>: lists, shows and cancels jobs.</summary>
internal static class JobsCommand
{
    private const string Path = "jobs";

    private static readonly Option<string?> State = new("--state")
    {
        Description = "waiting, running, retrying, succeeded, failed or cancelled",
        HelpName = "STATE",
    };

    public static Command Create() =>
        new ToolCommand("jobs", "Lists, shows and cancels jobs", "waverless jobs list --app shop")
        {
            ListCommand.Create(
                "list",
                "Lists jobs, newest first",
                "waverless jobs list --state running",
                Path,
                TableOf,
                ScopeOptions.App,
                ScopeOptions.Function,
                State
            ),
            CountCommand.Create(Path),
            CreateShow(),
            CreateCancel(),
        };

    private static ToolCommand CreateShow()
    {
        var id = new Argument<string>("id") { Description = "The id, from 'list'" };
        return new ToolCommand(
            "show",
            "Shows a job with its result",
            "waverless jobs show 0193e47ab21c7f3a9c1d2e3f4a5b6c7d.shop"
        )
        {
            id,
        }.WithAction(
            async (run, ct) =>
            {
                var job = await run.Node.GetAsync(PathOf(run.Get(id)), QueryText.None, ct);
                if (run.Output.IsJson)
                {
                    run.Output.Json(job);
                    return;
                }

                run.Output.Members(
                    job,
                    "id",
                    "function",
                    "state",
                    "cancelling",
                    "attempts",
                    "progress",
                    "progressText",
                    "createdAt",
                    "dueAt",
                    "startedAt",
                    "endedAt",
                    "error",
                    "continuedBy",
                    "contentType",
                    "result",
                    "resultBase64"
                );
                run.Output.StackTrace(job);
            }
        );
    }

    private static ToolCommand CreateCancel()
    {
        var id = new Argument<string>("id") { Description = "The id, from 'list'" };
        return new ToolCommand(
            "cancel",
            "Cancels a job that has not ended",
            "waverless jobs cancel 0193e47ab21c7f3a9c1d2e3f4a5b6c7d.shop"
        )
        {
            id,
        }.WithAction(
            async (run, ct) =>
            {
                var path = PathOf(run.Get(id));
                var answer = await run.Node.SendJsonAsync(
                    HttpMethod.Delete,
                    path,
                    QueryText.None,
                    null,
                    ct
                );
                run.Output.PrintResponse(
                    answer,
                    answer.Flag("cancelled") ? "cancelled" : "the job had already ended"
                );
            }
        );
    }

    private static string PathOf(string id) => $"{Path}/{Uri.EscapeDataString(id)}";

    private static TextTable TableOf(JsonElement answer)
    {
        var table = new TextTable(
            "Id",
            "Function",
            "State",
            ">Progress",
            ">Attempts",
            "Created",
            "Note"
        )
        {
            EmptyText = "No jobs.",
        };
        foreach (var job in answer.List("jobs"))
        {
            var state = job.Text("state");
            table.Add(
                job.Text("id"),
                new(job.Text("function"), Tone.Strong),
                new(state, ToneOf(state)),
                ProgressOf(job),
                job.Text("attempts"),
                Units.Time(job.Time("createdAt")),
                job.Text("error") ?? job.Text("progressText")
            );
        }

        return table;
    }

    private static string? ProgressOf(JsonElement job) =>
        job.Number("progress")?.ToString("P0", CultureInfo.InvariantCulture);

    private static Tone ToneOf(string? state) =>
        state switch
        {
            "failed" => Tone.Bad,
            "retrying" => Tone.Warning,
            _ => Tone.Plain,
        };
}
