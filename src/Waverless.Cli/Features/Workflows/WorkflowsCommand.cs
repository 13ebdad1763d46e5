using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Workflows;

/// <summary><c>waverless workflows</c>: starts, lists, shows and manages workflows.</summary>
internal static class WorkflowsCommand
{
    private const string Path = "workflows";
    private const string AlreadyEndedText = "nothing changed: the workflow had already ended";
    private const int MaxDataLength = 60;

    private static readonly Argument<string> Function = new("function")
    {
        Description = "The function with the workflow's code: app/function",
    };

    private static readonly Argument<string> Id = new("id") { Description = "The id, from 'list'" };

    private static readonly Argument<string?> Input = new("input")
    {
        Description = "The input of the workflow, as JSON",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private static readonly Option<string?> State = new("--state")
    {
        Description = "running, needsAttention, succeeded, failed, cancelled or terminated",
        HelpName = "STATE",
    };

    public static Command Create() =>
        new ToolCommand(
            "workflows",
            "Starts, lists, shows and manages workflows",
            "waverless workflows list --state running"
        )
        {
            ListCommand.Create<WorkflowList>(
                "list",
                "Lists workflows",
                "waverless workflows list --app claims",
                Path,
                TableOf,
                ScopeOptions.App,
                ScopeOptions.Function,
                State,
                new Option<string?>("--id")
                {
                    Description = "Only ids that begin with this text",
                    HelpName = "TEXT",
                }
            ),
            CountCommand.Create(Path),
            CreateShow(),
            CreateStart(),
            CreateRaise(),
            CreateRequest(),
            CreateCancel(),
            CreateTerminate(),
            CreateRetry(),
        };

    private static ToolCommand CreateShow() =>
        new ToolCommand(
            "show",
            "Shows a workflow with its steps and its result",
            "waverless workflows show claims/approve claim-7"
        )
        {
            Function,
            Id,
        }.WithAction(
            async (run, ct) =>
            {
                var (workflow, json) = await run.Node.GetAsync<WorkflowDetail>(
                    PathOf(run),
                    QueryText.None,
                    ct
                );
                if (run.Output.IsJson)
                {
                    run.Output.Json(json);
                    return;
                }

                run.Output.Members(
                    ("id", workflow.Id),
                    ("function", workflow.Function),
                    ("tenant", workflow.Tenant),
                    ("partition key", workflow.PartitionKey),
                    ("state", workflow.State),
                    ("tags", workflow.Tags),
                    ("status", workflow.CustomStatus),
                    ("waits for", workflow.WaitsFor),
                    (
                        "unread events",
                        workflow.UnreadEvents?.Select(one => $"{one.Key} ({one.Value})").ToArray()
                    ),
                    ("refused steps", workflow.RefusedSteps),
                    ("changed inputs", workflow.ChangedInputs),
                    ("continuations", workflow.Continuations),
                    ("created at", workflow.CreatedAt),
                    ("changed at", workflow.ChangedAt),
                    ("ended at", workflow.EndedAt),
                    ("error", workflow.Error),
                    ("result", workflow.Result),
                    ("result base64", workflow.ResultBase64)
                );
                run.Output.Table(StepsOf(workflow));
                ShowStackTraces(run.Output, workflow);
            }
        );

    private static ToolCommand CreateStart()
    {
        var id = new Option<string?>("--id")
        {
            Description = "The workflow id. If it is already in use, no new workflow starts",
            HelpName = "TEXT",
        };
        var partition = new Option<string?>("--partition")
        {
            Description = "The partition key, if the input does not contain it",
            HelpName = "TEXT",
        };
        return new ToolCommand(
            "start",
            "Starts a workflow and prints its id",
            "waverless workflows start claims/approve '{\"amount\":120}' --id claim-7"
        )
        {
            Function,
            Input,
            InputOption.File,
            id,
            partition,
        }.WithAction(
            async (run, ct) =>
            {
                using var body = await run.ReadInputAsync(run.GetOptional(Input), ct);
                var query = QueryText.Of(("id", run.Get(id)), ("partitionKey", run.Get(partition)));
                var response = await run.Node.PostAsync<WorkflowStartResult>(
                    PathOfFunction(run),
                    query,
                    body,
                    ct
                );
                run.Output.PrintResponse(response, response.Value.Id);
            }
        );
    }

    private static ToolCommand CreateRaise()
    {
        var name = new Argument<string>("event") { Description = "The name of the event" };
        var data = new Argument<string?>("data")
        {
            Description = "The data of the event, as JSON",
            Arity = ArgumentArity.ZeroOrOne,
        };
        return new ToolCommand(
            "raise",
            "Sends an event to a workflow",
            "waverless workflows raise claims/approve claim-7 decision '{\"approved\":true}'"
        )
        {
            Function,
            Id,
            name,
            data,
            InputOption.File,
        }.WithAction(
            async (run, ct) =>
            {
                using var body = await run.ReadInputAsync(run.GetOptional(data), ct);
                var path = $"events/{Uri.EscapeDataString(run.Get(name))}";
                await ChangeAsync(run, path, QueryText.None, body, "sent", ct);
            }
        );
    }

    private static ToolCommand CreateRequest()
    {
        var name = new Argument<string>("name") { Description = "The name of the request" };
        var data = new Argument<string?>("data")
        {
            Description = "The data of the request, as JSON",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var requestId = new Option<string?>("--request-id")
        {
            Description = "Makes the command safe to repeat",
            HelpName = "TEXT",
        };
        return new ToolCommand(
            "request",
            "Sends a request to a workflow and prints its reply",
            "waverless workflows request shop/cart cart-7 add 3"
        )
        {
            Function,
            Id,
            name,
            data,
            InputOption.File,
            requestId,
        }.WithAction(
            async (run, ct) =>
            {
                using var body = await run.ReadInputAsync(run.GetOptional(data), ct);
                var response = await run.Node.PostAsync<WorkflowReplyResult>(
                    $"{PathOf(run)}/requests/{Uri.EscapeDataString(run.Get(name))}",
                    QueryText.Of(("requestId", run.Get(requestId))),
                    body,
                    ct
                );
                if (response.Value is { Failure: { } code, Error: var error })
                {
                    throw new ToolException(ExitCode.Failed, code, error ?? "");
                }

                run.Output.PrintResponse(response, response.Value.Reply?.ToString() ?? "null");
            }
        );
    }

    private static ToolCommand CreateCancel() =>
        new ToolCommand(
            "cancel",
            "Cancels a workflow and runs its compensations",
            "waverless workflows cancel claims/approve claim-7"
        )
        {
            Function,
            Id,
        }.WithAction(
            (run, ct) => ChangeAsync(run, "cancel", QueryText.None, null, "cancelled", ct)
        );

    private static ToolCommand CreateTerminate()
    {
        var reason = new Option<string?>("--reason")
        {
            Description = "The error message of the terminated workflow",
            HelpName = "TEXT",
        };
        return new ToolCommand(
            "terminate",
            "Ends a workflow without running its compensations",
            "waverless workflows terminate claims/approve claim-7 --reason duplicate"
        )
        {
            Function,
            Id,
            reason,
        }.WithAction(
            (run, ct) =>
                ChangeAsync(
                    run,
                    "terminate",
                    QueryText.Of(("reason", run.Get(reason))),
                    null,
                    "terminated",
                    ct
                )
        );
    }

    private static ToolCommand CreateRetry()
    {
        var step = new Option<long?>("--step")
        {
            Description = "The first step to run again, as numbered by 'show'. 0 runs all steps",
            HelpName = "NUMBER",
        };
        var undone = new Option<string?>("--undone")
        {
            Description =
                "The steps that OnFailure has undone, such as 1,3, or none. They get new ids",
            HelpName = "NUMBERS",
        };
        var dryRun = new Option<bool>("--dry-run")
        {
            Description =
                "Only shows the steps that would run again, and finds the step if none is given",
        };
        return new ToolCommand(
            "retry",
            "Runs a workflow again, from a step or with new code",
            "waverless workflows retry claims/approve claim-7 --step 3"
        )
        {
            Function,
            Id,
            Input,
            InputOption.File,
            step,
            undone,
            dryRun,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(("step", run.Get(step)), ("undone", run.Get(undone)));
                if (run.Get(dryRun))
                {
                    await RetryPreview.ShowAsync(run, $"{PathOf(run)}/retry", query, ct);
                    return;
                }

                using var body = await run.ReadInputAsync(run.GetOptional(Input), ct);
                await ChangeAsync(run, "retry", query, body, "continues", ct);
            }
        );
    }

    private static async Task ChangeAsync(
        CommandRun run,
        string action,
        QueryText query,
        HttpContent? body,
        string done,
        CancellationToken ct
    )
    {
        var response = await run.Node.PostAsync<WorkflowChangeResult>(
            $"{PathOf(run)}/{action}",
            query,
            body,
            ct
        );
        var hint = action == "retry" ? ". Use --step to run it again" : "";
        run.Output.PrintResponse(
            response,
            response.Value.Accepted ? done : AlreadyEndedText + hint
        );
    }

    private static string PathOf(CommandRun run) =>
        run.Get(Id) is "." or ".."
            ? throw ToolException.Usage(
                $"The workflow id '{run.Get(Id)}' cannot be part of a URL. Use IWorkflows in host code."
            )
            : $"{PathOfFunction(run)}/{Uri.EscapeDataString(run.Get(Id))}";

    private static string PathOfFunction(CommandRun run) =>
        run.Get(Function).Split('/') is [{ Length: > 0 } app, { Length: > 0 } function]
            ? $"{Path}/{Uri.EscapeDataString(app)}/{Uri.EscapeDataString(function)}"
            : throw ToolException.Usage(
                $"'{run.Get(Function)}' is not the address of a function; expected app/function."
            );

    private static TextTable TableOf(WorkflowList response)
    {
        var table = new TextTable(
            "Function",
            "Id",
            "State",
            ">Steps",
            "Changed",
            "Waits for or error"
        )
        {
            EmptyText = "No workflows.",
        };
        foreach (var workflow in response.Workflows)
        {
            var state = workflow.State;
            table.AddFor(
                workflow.Tenant,
                new(workflow.Function, Tone.Strong),
                workflow.Id,
                new(state, ToneOf(state)),
                $"{workflow.Steps}",
                Units.Time(workflow.ChangedAt),
                workflow.Error ?? string.Join(", ", workflow.WaitsFor ?? [])
            );
        }

        return table;
    }

    private static void ShowStackTraces(CommandOutput output, WorkflowDetail workflow)
    {
        // The workflow's stack trace contains that of the step which made it fail.
        var own = workflow.StackTrace ?? "";
        foreach (var step in workflow.History)
        {
            if (step.StackTrace is { } trace && !own.Contains(trace, StringComparison.Ordinal))
            {
                output.StackTrace(step.StackTrace, $"stack trace of step {step.Step}");
            }
        }

        output.StackTrace(workflow.StackTrace);
    }

    private static TextTable StepsOf(WorkflowDetail workflow)
    {
        var table = new TextTable(">Step", "Kind", "Name", "Started", "Ended", "Data or error");
        foreach (var step in workflow.History)
        {
            table.Add(
                step.Step > 0 || step.Kind == "start" ? $"{step.Step}" : null,
                step.Undone == true ? $"{step.Kind} (undone)" : step.Kind,
                new(step.Name, Tone.Strong),
                Units.Time(step.StartedAt),
                Units.Time(step.EndedAt),
                step.Error is { } error ? new Phrase(error, Tone.Warning) : DataOf(step)
            );
        }

        return table;
    }

    /// <summary>
    /// Returns a step's result, or its input if it has no result. Long values are truncated. Null if
    /// the step has neither.
    /// </summary>
    private static string? DataOf(WorkflowStepInfo step) =>
        (step.Result ?? step.Input)?.ToString() switch
        {
            { Length: > MaxDataLength } text => $"{text[..MaxDataLength]}...",
            var text => text,
        };

    private static Tone ToneOf(string? state) =>
        state switch
        {
            "failed" => Tone.Bad,
            "needsAttention" => Tone.Warning,
            _ => Tone.Plain,
        };
}
