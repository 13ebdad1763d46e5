using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using ModelContextProtocol;
using ModelContextProtocol.Extensions.Tasks;
using ModelContextProtocol.Protocol;
using Waverless.AspNetCore.Users;
using Waverless.Hosting;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Mcp;

/// <summary>The state of a job or workflow in the terms of the protocol.</summary>
internal sealed record TaskState(
    McpTaskStatus Status,
    DateTimeOffset CreatedAt,
    DateTimeOffset ChangedAt
)
{
    public string? Message { get; init; }

    /// <summary>From 0 to 1. Null if unknown.</summary>
    public double? Progress { get; init; }

    /// <summary>Number of steps of a workflow. Null for a job.</summary>
    public int? Steps { get; init; }

    /// <summary>The error of a job whose further attempts take too long for a waiting client.</summary>
    public string? RepeatedError { get; init; }

    public CallToolResult? Result { get; init; }

    public IReadOnlyDictionary<string, OpenQuestion>? Questions { get; init; }
}

/// <summary>The jobs and workflows of one user's tools.</summary>
/// <remarks>A task has its job's id, or <c>APP/FUNCTION/ID</c>, so it needs no record of its own.</remarks>
internal sealed class ToolTasks(
    FunctionCatalog catalog,
    UserFunctions user,
    IServiceProvider services
)
{
    private const string Hidden = "The tool has failed.";

    // The default retries take minutes, but clients usually wait for one minute.
    private const int AwaitedAttemptsMax = 5;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan AnswerPollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>The shortest time for which a task can be read. It starts when the task ends.</summary>
    public TimeSpan Retention =>
        services.GetRequiredService<IOptions<WaverlessOptions>>().Value.JobRetention;

    /// <summary>The message that declares the capabilities of the client.</summary>
    public JsonRpcMessage? Request { get; set; }

    private IWorkflows Workflows => services.GetRequiredService<IWorkflows>();

    /// <exception cref="McpProtocolException">The client cannot show one of the questions.</exception>
    public Dictionary<string, InputRequest>? QuestionsOf(TaskState state)
    {
        var declared = Request?.Context?.ClientCapabilities?.Elicitation;
        foreach (var question in state.Questions?.Values ?? [])
        {
            // A capability without modes stands for forms.
            var mode = question.Request.ElicitationParams!.Mode;
            var canShow =
                mode == "url"
                    ? declared is { Url: not null }
                    : declared is { Form: not null } or { Url: null };
            if (!canShow)
            {
                throw new MissingRequiredClientCapabilityException(
                    new()
                    {
                        Elicitation =
                            mode == "url" ? new() { Url = new() } : new() { Form = new() },
                    },
                    $"The task has a question. Read it with a client that declares {mode} elicitation, "
                        + "or cancel the task."
                );
            }
        }

        return state.Questions?.ToDictionary(one => one.Key, one => one.Value.Request);
    }

    /// <summary>Returns the time from the creation of a task until it can expire.</summary>
    public TimeSpan LifetimeOf(TaskState state) =>
        (
            state.Status is McpTaskStatus.Working or McpTaskStatus.InputRequired
                ? services.GetRequiredService<TimeProvider>().GetUtcNow()
                : state.ChangedAt
        )
        - state.CreatedAt
        + Retention;

    /// <exception cref="Invocations.InvocationRefusedException">The start is rejected.</exception>
    public async Task<string> StartAsync(
        FunctionTool tool,
        JsonElement arguments,
        CancellationToken ct
    ) =>
        tool.Function.IsWorkflow
            ? $"{tool.Address}/{await user.StartWorkflowAsync(tool.Address, arguments, ct: ct)}"
            : await user.StartJobAsync(tool.Address, arguments, ct: ct);

    /// <summary>Returns null if the task does not exist, or if it belongs to another user.</summary>
    public async Task<TaskState?> FindAsync(string id, CancellationToken ct)
    {
        if (await FindWorkflowAsync(id, ct) is { } workflow)
        {
            return await ToolOfAsync(workflow.Function.ToString(), ct) is { } tool
                ? StateOf(tool, workflow, await Questions.FindOpenAsync(Workflows, workflow, ct))
                : null;
        }

        return
            await user.FindJobAsync(id, ct) is { } job
            && await ToolOfAsync(job.Function.ToString(), ct) is { } owner
            ? StateOf(owner, job)
            : null;
    }

    /// <summary>Returns false if the user has no such task. Cancelling an ended task has no effect.</summary>
    public async Task<bool> CancelAsync(string id, CancellationToken ct)
    {
        if (await FindAsync(id, ct) is null)
        {
            return false;
        }

        _ = id.Split('/', 3) is [var app, var function, var own]
            ? await Workflows.CancelAsync($"{app}/{function}", own, ct)
            : await user.CancelJobAsync(id, ct);
        return true;
    }

    /// <summary>Returns false if the user has no such task. Ignores answers to closed questions.</summary>
    public async Task<bool> AnswerAsync(
        string id,
        IDictionary<string, InputResponse> answers,
        CancellationToken ct
    )
    {
        var state = await FindAsync(id, ct);
        if (state?.Questions is { } open)
        {
            // An invalid answer rejects the whole request.
            var valid = answers
                .Where(one => open.ContainsKey(one.Key))
                .ToDictionary(
                    one => one.Key,
                    one =>
                        Answers.Read(one.Key, one.Value, open[one.Key].Request.ElicitationParams!)
                );
            foreach (var (key, answer) in valid)
            {
                await Questions.AnswerAsync(Workflows, open[key].Workflow, key, answer, ct);
            }

            await WaitUntilClosedAsync(id, [.. valid.Keys], ct);
        }

        return state is not null;
    }

    /// <summary>Waits for the workflow, so that the client does not get these questions again.</summary>
    private async Task WaitUntilClosedAsync(string id, string[] keys, CancellationToken ct)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(ct);
        timeout.CancelAfter(AnswerTimeout);
        try
        {
            while (
                await FindAsync(id, timeout.Token) is { Questions: { } open }
                && keys.Any(open.ContainsKey)
            )
            {
                await Task.Delay(AnswerPollInterval, timeout.Token);
            }
        }
        catch (Exception e) when (e is StorageException or OperationCanceledException)
        {
            // The answers are stored, so a pause or an outage must not fail the request.
            ct.ThrowIfCancellationRequested();
        }
    }

    private static TaskState StateOf(FunctionTool tool, Job job)
    {
        var retry = tool.Function.Manifest.Retry;
        var isFailing =
            job is { State: JobState.Retrying, Attempts: >= AwaitedAttemptsMax }
            && retry.On.Values.Append(retry.Always).All(rule => rule.Attempts is null);
        var changedAt = job.EndedAt ?? job.StartedAt ?? job.CreatedAt;
        var state = new TaskState(McpTaskStatus.Completed, job.CreatedAt, changedAt);
        return job switch
        {
            { HasEnded: true, State: not JobState.Cancelled, Result: { } result } => state with
            {
                Result = ToolResults.Of(tool, result),
            },
            { State: JobState.Failed } => state with
            {
                Result = ToolResults.Error(job.Error ?? Hidden),
            },
            { State: JobState.Succeeded } => state with
            {
                Status = McpTaskStatus.Failed,
                Message = job.Error ?? "The result of the tool was not kept.",
            },
            { State: JobState.Cancelled } => state with { Status = McpTaskStatus.Cancelled },
            _ => state with
            {
                Status = McpTaskStatus.Working,
                RepeatedError = isFailing
                    ? $"The job was cancelled after repeated failures. {job.Error}".TrimEnd()
                    : null,
                Progress = job.Progress,
                Message = job.Progress is { } done
                    ? $"{(int)(done * 100)} % {job.ProgressText}".TrimEnd()
                    : job.State.ToString(),
            },
        };
    }

    private static TaskState StateOf(
        FunctionTool tool,
        Workflow workflow,
        Dictionary<string, OpenQuestion> questions
    )
    {
        var state = new TaskState(McpTaskStatus.Completed, workflow.CreatedAt, workflow.ChangedAt)
        {
            Steps = workflow.Steps,
        };
        return workflow.State switch
        {
            WorkflowState.Succeeded => state with
            {
                Result = ToolResults.Of(tool, workflow.Result!.Value),
            },
            WorkflowState.Failed => state with
            {
                Result = ToolResults.Error(workflow.Error ?? Hidden),
            },
            WorkflowState.Cancelled => state with { Status = McpTaskStatus.Cancelled },
            WorkflowState.Terminated => state with
            {
                Status = McpTaskStatus.Failed,
                Message = "The workflow was terminated.",
            },
            WorkflowState.NeedsAttention => state with
            {
                Status = McpTaskStatus.Working,
                Message = "The workflow waits for an operator.",
            },
            _ when questions.Count > 0 => state with
            {
                Status = McpTaskStatus.InputRequired,
                Questions = questions,
            },
            _ => state with
            {
                Status = McpTaskStatus.Working,
                Message = workflow.WaitsFor is [] ? null : string.Join("; ", workflow.WaitsFor),
            },
        };
    }

    private async Task<Workflow?> FindWorkflowAsync(string id, CancellationToken ct) =>
        id.Split('/', 3) is [var app, var function, var own]
            ? await user.FindWorkflowAsync($"{app}/{function}", own, ct)
            : null;

    private async Task<FunctionTool?> ToolOfAsync(string address, CancellationToken ct) =>
        (await catalog.ListAsync(ct)).FirstOrDefault(one => one.Address.ToString() == address)
            is { Manifest.Tool: { } declared } function
            ? new(function, declared)
            : null;
}
