using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Search;

/// <summary><c>waverless search</c>: finds jobs and workflows.</summary>
internal static class SearchCommand
{
    private static readonly Option<string[]> Tag = new("--tag")
    {
        Description = "Only items with this tag. Repeat the option to require several",
        HelpName = "TAG",
    };

    private static readonly Option<string?> State = new("--state")
    {
        Description = "Only this state, such as running, failed or needsAttention",
        HelpName = "STATE",
    };

    private static readonly Option<string?> From = Timestamps.Option(
        "--from",
        "Created at or after a time"
    );
    private static readonly Option<string?> To = Timestamps.Option("--to", "Created before a time");

    public static Command Create() =>
        new ToolCommand(
            "search",
            "Finds jobs and workflows by tag, time, state and function",
            "waverless search workflows --tag invoice:55"
        )
        {
            CreateList<JobList>("jobs", TableOf),
            CreateList<WorkflowList>("workflows", TableOf),
        };

    public static ToolCommand WithFilters(this ToolCommand command)
    {
        foreach (
            var option in (Option[])[ScopeOptions.App, ScopeOptions.Function, State, Tag, From, To]
        )
        {
            command.Add(option);
        }

        return command;
    }

    public static QueryText QueryOf(CommandRun run, params (string, object?)[] others) =>
        QueryText.Of([
            ("app", run.Get(ScopeOptions.App)),
            ("function", run.Get(ScopeOptions.Function)),
            ("state", run.Get(State)),
            ("from", run.GetExactTimestamp(From)),
            ("to", run.GetExactTimestamp(To)),
            .. (run.Get(Tag) ?? []).Select(tag => ("tag", (object?)tag)),
            .. others,
        ]);

    private static ToolCommand CreateList<T>(string kind, Func<T, TextTable> table)
        where T : IPage =>
        new ToolCommand(
            kind,
            $"Lists the matching {kind}, newest first",
            $"waverless search {kind} --tag invoice:55 --from 2h"
        )
        {
            PageOptions.Limit,
            PageOptions.After,
        }
            .WithFilters()
            .WithAction(
                async (run, ct) =>
                {
                    var query = QueryOf(
                        run,
                        ("limit", run.Get(PageOptions.Limit)),
                        ("after", run.Get(PageOptions.After))
                    );
                    var response = await run.Node.GetAsync<T>($"search/{kind}", query, ct);
                    run.Output.PrintResponse(response, table);
                    run.NoteNext(response.Value);
                }
            );

    private static TextTable TableOf(JobList response)
    {
        var table = new TextTable("Function", "Id", "State", "Created", "Tags", "Note")
        {
            EmptyText = "No matching jobs.",
        };
        foreach (var job in response.Jobs)
        {
            table.AddFor(
                job.Tenant,
                new(job.Function, Tone.Strong),
                job.Id,
                job.State,
                Units.Time(job.CreatedAt),
                string.Join(", ", job.Tags ?? []),
                job.Error ?? job.ProgressText
            );
        }

        return table;
    }

    private static TextTable TableOf(WorkflowList response)
    {
        var table = new TextTable("Function", "Id", "State", "Created", "Tags", "Status", "Error")
        {
            EmptyText = "No matching workflows.",
        };
        foreach (var workflow in response.Workflows)
        {
            table.AddFor(
                workflow.Tenant,
                new(workflow.Function, Tone.Strong),
                workflow.Id,
                workflow.State,
                Units.Time(workflow.CreatedAt),
                string.Join(", ", workflow.Tags ?? []),
                workflow.CustomStatus?.ToString(),
                workflow.Error
            );
        }

        return table;
    }
}
