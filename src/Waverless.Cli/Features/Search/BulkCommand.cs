using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Search;

/// <summary><c>waverless bulk</c>: changes all jobs or workflows that match a search.</summary>
internal static class BulkCommand
{
    private const string ExampleId = "0193e47ab21c7f3a9c1d2e3f4a5b6c7d.shop";

    private static readonly Argument<string> Id = new("id")
    {
        Description = "The id of the operation",
    };

    private static readonly Option<bool> Yes = new("--yes")
    {
        Description = "Runs the operation directly after the count",
    };

    public static Command Create() =>
        new ToolCommand(
            "bulk",
            "Retries, cancels or terminates all matches of a search",
            "waverless bulk retry jobs --from 2h"
        )
        {
            CreatePrepare("retry", "jobs", "workflows"),
            CreatePrepare("cancel", "jobs", "workflows"),
            CreatePrepare("terminate", "workflows"),
            new ToolCommand(
                "run",
                "Starts or resumes a counted operation",
                $"waverless bulk run {ExampleId}"
            )
            {
                Id,
            }.WithAction((run, ct) => RunAsync(run, run.Get(Id), ct)),
            ListCommand.Create<BulkList>(
                "list",
                "Lists the started operations with their progress",
                "waverless bulk list",
                "bulk",
                TableOf
            ),
            new ToolCommand(
                "failures",
                "Lists the items that an operation could not change",
                $"waverless bulk failures {ExampleId}"
            )
            {
                Id,
                PageOptions.Limit,
                PageOptions.After,
            }.WithAction(ListFailuresAsync),
        };

    private static ToolCommand CreatePrepare(string action, params string[] kinds)
    {
        var kind = new Argument<string>("kind") { Description = string.Join(" or ", kinds) };
        kind.AcceptOnlyFromAmong(kinds);
        return new ToolCommand(
            action,
            $"Counts the {kind.Description} to {action}, and prints the id of the operation",
            $"waverless bulk {action} workflows --tag customer:7"
        )
        {
            kind,
            Yes,
        }
            .WithFilters()
            .WithAction(
                async (run, ct) =>
                {
                    var query = SearchCommand.QueryOf(run, ("action", action));
                    var response = await run.Node.PostAsync<BulkInfo>(
                        $"search/{run.Get(kind)}/bulk",
                        query,
                        null,
                        ct
                    );
                    var id = response.Value.Id;
                    var children = response.Value.LeftToAncestors is { } left
                        ? $", and {left} child workflows that are left to their ancestors"
                        : "";
                    var count = $"{run.Get(kind)} to {action}: {response.Value.Total}{children}";
                    if (run.Get(Yes))
                    {
                        run.Output.Note($"{count}. After an interruption: waverless bulk run {id}");
                        await RunAsync(run, id, ct);
                    }
                    else
                    {
                        run.Output.PrintResponse(
                            response,
                            $"{count}. To start: waverless bulk run {id}"
                        );
                    }
                }
            );
    }

    private static async Task RunAsync(CommandRun run, string id, CancellationToken ct)
    {
        while (true)
        {
            var response = await run.Node.PostAsync<BulkInfo>(
                $"{PathOf(id)}/run",
                QueryText.None,
                null,
                ct
            );
            var progress = ProgressOf(response.Value);
            if (!response.Value.Complete)
            {
                run.Output.Note(progress);
                continue;
            }

            if (response.Value.Failed > 0)
            {
                throw new ToolException(
                    ExitCode.Failed,
                    "items_failed",
                    $"{progress}. For the reasons: waverless bulk failures {id}"
                );
            }

            run.Output.PrintResponse(response, progress);
            return;
        }
    }

    private static async Task ListFailuresAsync(CommandRun run, CancellationToken ct)
    {
        var query = QueryText.Of(
            ("limit", run.Get(PageOptions.Limit)),
            ("after", run.Get(PageOptions.After))
        );
        var response = await run.Node.GetAsync<BulkFailureList>(
            $"{PathOf(run.Get(Id))}/failures",
            query,
            ct
        );
        var table = new TextTable("Function", "Id", "Error") { EmptyText = "No failures." };
        foreach (var one in response.Value.Failures)
        {
            table.AddFor(one.Tenant, one.Function, one.Id, one.Error);
        }

        run.Output.PrintResponse(response, _ => table);
        run.NoteNext(response.Value);
    }

    private static string PathOf(string id) => $"bulk/{Uri.EscapeDataString(id)}";

    private static string ProgressOf(BulkInfo one) =>
        $"{one.Changed} of {one.Total} changed, {one.Skipped} skipped, {one.Failed} failed";

    private static TextTable TableOf(BulkList response)
    {
        var table = new TextTable("Id", "Action", "Counted", "State", "Progress")
        {
            EmptyText = "No bulk operations.",
        };
        foreach (var one in response.Operations)
        {
            table.AddFor(
                one.Tenant,
                one.Id,
                $"{one.Action} {one.Kind}",
                Units.Time(one.CreatedAt),
                one.Complete ? "complete" : "incomplete",
                ProgressOf(one)
            );
        }

        return table;
    }
}
