using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using ModelContextProtocol.Protocol;
using Waverless.Workflows;

namespace Waverless.Mcp;

/// <summary>A question, and the workflow that waits for its answer.</summary>
internal sealed record OpenQuestion(Workflow Workflow, InputRequest Request);

/// <summary>Lets a workflow that runs as a task ask its user a question.</summary>
public static class Questions
{
    // The history is the only record: a step stores the question, and an event is the answer.
    private const string StepPrefix = "mcp question ";
    private const string EventPrefix = "mcp-answer-";

    // A status lists only this many waits.
    private const int ListedWaitsMax = 10;

    /// <summary>Asks the user of the task, and waits for the answer. The wait survives restarts.</summary>
    /// <remarks>The question stays open until the client sends an answer that matches the schema.</remarks>
    /// <param name="flow">The workflow.</param>
    /// <param name="question">The message, and the schema of the answer.</param>
    /// <param name="timeout">The longest wait. Null for no limit.</param>
    /// <returns>The answer. Null after the timeout.</returns>
    [Experimental(TaskRequests.DiagnosticId)]
    public static async Task<ElicitResult?> AskUser(
        this WorkflowContext flow,
        ElicitRequestParams question,
        TimeSpan? timeout = null
    )
    {
        ArgumentNullException.ThrowIfNull(flow);
        ArgumentNullException.ThrowIfNull(question);
        var key = flow.NewGuid().ToString("N");
        var json = JsonSerializer.SerializeToElement(
            question,
            ToolResults.TypeOf<ElicitRequestParams>()
        );
        await flow.Step(
            StepPrefix + key,
            _ => Task.FromResult(json),
            ToolResults.TypeOf<JsonElement>()
        );
        return await flow.WaitForEvent(EventPrefix + key, timeout) is { } answer
            ? JsonSerializer.Deserialize(answer.Span, ToolResults.TypeOf<ElicitResult>())
            : null;
    }

    /// <summary>Returns the questions of a workflow and its children that wait, by their keys.</summary>
    internal static async Task<Dictionary<string, OpenQuestion>> FindOpenAsync(
        IWorkflows workflows,
        Workflow workflow,
        CancellationToken ct
    )
    {
        if (workflow.WaitsFor.Count < ListedWaitsMax && !workflow.WaitsFor.Any(MayBeQuestion))
        {
            return [];
        }

        var steps =
            await workflows.ReadHistoryAsync(workflow.Function.ToString(), workflow.Id, ct) ?? [];
        var open = (
            from wait in steps
            where
                wait.EndedAt is null && wait.Name.StartsWith(EventPrefix, StringComparison.Ordinal)
            let key = wait.Name[EventPrefix.Length..]
            join step in steps on StepPrefix + key equals step.Name
            let question = JsonSerializer.Deserialize(
                step.Result.Span,
                ToolResults.TypeOf<ElicitRequestParams>()
            )
            select (key, new OpenQuestion(workflow, InputRequest.ForElicitation(question)))
        ).ToDictionary();
        foreach (var call in steps.Where(step => step is { EndedAt: null, Child: not null }))
        {
            if (await workflows.FindAsync(call.Name, call.Child!, ct) is { HasEnded: false } child)
            {
                foreach (var (key, question) in await FindOpenAsync(workflows, child, ct))
                {
                    open[key] = question;
                }
            }
        }

        return open;

        static bool MayBeQuestion(string wait) =>
            wait.Contains(EventPrefix, StringComparison.Ordinal)
            || wait.StartsWith("call of ", StringComparison.Ordinal);
    }

    internal static async Task AnswerAsync(
        IWorkflows workflows,
        Workflow asking,
        string key,
        ElicitResult answer,
        CancellationToken ct
    ) =>
        await workflows.RaiseEventAsync(
            asking.Function.ToString(),
            asking.Id,
            EventPrefix + key,
            JsonSerializer.SerializeToUtf8Bytes(answer, ToolResults.TypeOf<ElicitResult>()),
            ct
        );
}
