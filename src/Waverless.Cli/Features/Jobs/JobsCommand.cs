using System.CommandLine;
using System.Globalization;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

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
            ListCommand.Create<JobList>(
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
                var (job, json) = await run.Node.GetAsync<JobDetail>(
                    PathOf(run.Get(id)),
                    QueryText.None,
                    ct
                );
                if (run.Output.IsJson)
                {
                    run.Output.Json(json);
                    return;
                }

                run.Output.Members(
                    ("id", job.Id),
                    ("function", job.Function),
                    ("tenant", job.Tenant),
                    ("state", job.State),
                    ("tags", job.Tags),
                    ("waits for", job.WaitsFor?.Text),
                    ("cancelling", job.Cancelling),
                    ("attempts", job.Attempts),
                    ("progress", job.Progress),
                    ("progress text", job.ProgressText),
                    ("created at", job.CreatedAt),
                    ("due at", job.DueAt),
                    ("started at", job.StartedAt),
                    ("ended at", job.EndedAt),
                    ("error", job.Error),
                    ("continued by", job.ContinuedBy),
                    ("content type", job.ContentType),
                    ("result", job.Result),
                    ("result base64", job.ResultBase64)
                );
                run.Output.StackTrace(job.StackTrace);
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
                var response = await run.Node.SendJsonAsync<CancelResult>(
                    HttpMethod.Delete,
                    path,
                    QueryText.None,
                    null,
                    ct
                );
                run.Output.PrintResponse(
                    response,
                    response.Value.Cancelled ? "cancelled" : "the job had already ended"
                );
            }
        );
    }

    private static string PathOf(string id) => $"{Path}/{Uri.EscapeDataString(id)}";

    private static TextTable TableOf(JobList response)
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
        foreach (var job in response.Jobs)
        {
            var state = job.State;
            table.AddFor(
                job.Tenant,
                job.Id,
                new(job.Function, Tone.Strong),
                new(state, ToneOf(state)),
                ProgressOf(job),
                $"{job.Attempts}",
                Units.Time(job.CreatedAt),
                job.Error ?? job.ProgressText
            );
        }

        return table;
    }

    private static string? ProgressOf(JobInfo job) =>
        job.Progress?.ToString("P0", CultureInfo.InvariantCulture);

    private static Tone ToneOf(string? state) =>
        state switch
        {
            "failed" => Tone.Bad,
            "retrying" => Tone.Warning,
            _ => Tone.Plain,
        };
}
