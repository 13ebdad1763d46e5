using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Waverless.Apps;
using Waverless.Nodes;
using Waverless.Views;
using Waverless.Workflows;

namespace Waverless.Hosting.Views;

/// <summary>Lists, shows and manages the workflows of all nodes for the management API.</summary>
internal sealed class WorkflowAnswers(IWorkflows workflows, Node node)
{
    private const string Expected =
        "app, function, state (running, needsAttention, succeeded, failed, cancelled or terminated), "
        + "after, limit (1 to 1000)";

    /// <summary>Returns a page of the workflows that match the query.</summary>
    public async ValueTask<ViewAnswer> ListAsync(ViewQuery query, CancellationToken ct)
    {
        if (!TryRead(query, out var wanted, out var problem))
        {
            return ViewAnswer.Refuse(ViewAnswer.BadRequest, problem);
        }

        var page = await workflows.ListAsync(wanted, ct);
        return ViewAnswer.Of(json =>
        {
            json.WriteStartArray("workflows");
            foreach (var workflow in page.Workflows)
            {
                json.WriteStartObject();
                WorkflowStatusJson.WriteMembers(json, workflow);
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteIfAny("next", page.Next);
        });
    }

    /// <summary>Returns a workflow with its history and result.</summary>
    public async ValueTask<ViewAnswer> FindAsync(string function, string id, CancellationToken ct)
    {
        var workflow = await workflows.FindAsync(function, id, ct);
        var steps = workflow is null ? null : await workflows.ReadHistoryAsync(function, id, ct);
        return steps is null
            ? Missing(function, id)
            : ViewAnswer.Of(json =>
            {
                WorkflowStatusJson.WriteMembers(json, workflow!);
                WorkflowStatusJson.WriteHistory(
                    json,
                    [.. steps.Select(step => Masked(step, function))],
                    workflow!.Result is { } result
                        ? Masked(result.Body, function)
                        : default(ReadOnlyMemory<byte>?)
                );
            });
    }

    /// <summary>Starts a workflow and returns its id.</summary>
    public async ValueTask<ViewAnswer> StartAsync(
        string function,
        string? id,
        ReadOnlyMemory<byte> input,
        CancellationToken ct
    )
    {
        var options = new WorkflowOptions { Id = id };
        var started = await workflows.StartAsync(function, input, options, ct);
        return ViewAnswer.Of(json => json.WriteString("id", started));
    }

    /// <summary>
    /// Changes a workflow. The response indicates whether the workflow could be changed.
    /// </summary>
    /// <param name="function">Function with the workflow's code.</param>
    /// <param name="id">Id of the workflow.</param>
    /// <param name="change">The change. Returns false if it is not possible.</param>
    /// <param name="ct">Cancels the operation.</param>
    public async ValueTask<ViewAnswer> ChangeAsync(
        string function,
        string id,
        Func<IWorkflows, ValueTask<bool>> change,
        CancellationToken ct
    )
    {
        var isChanged = await change(workflows);
        return isChanged || await workflows.FindAsync(function, id, ct) is not null
            ? ViewAnswer.Of(json => json.WriteBoolean("accepted", isChanged))
            : Missing(function, id);
    }

    /// <summary>Runs a workflow again with <see cref="IWorkflows.RetryAsync"/>.</summary>
    public async ValueTask<ViewAnswer> RetryAsync(
        string function,
        string id,
        long? step,
        ReadOnlyMemory<byte>? input,
        CancellationToken ct
    )
    {
        if (step is null && input is not null)
        {
            return ViewAnswer.Refuse(
                ViewAnswer.BadRequest,
                "A retry with new input needs a step to restart from; use step 0 for the beginning."
            );
        }

        var isChanged = await workflows.RetryAsync(function, id, step, input, ct);
        if (!isChanged && await workflows.FindAsync(function, id, ct) is null)
        {
            return Missing(function, id);
        }

        return isChanged || step is null
            ? ViewAnswer.Of(json => json.WriteBoolean("accepted", isChanged))
            : ViewAnswer.Refuse(
                ViewAnswer.BadRequest,
                $"The workflow '{id}' has no step {step}; expected a number from its history, or 0."
            );
    }

    /// <summary>
    /// Masks sensitive fields in the input and result of a step. These are the fields that the workflow
    /// or the called function declares as sensitive.
    /// </summary>
    private WorkflowStep Masked(WorkflowStep step, string function)
    {
        var called = step.Kind == "call" ? step.Name : function;
        return step with
        {
            Input = Masked(Masked(step.Input, function), called),
            Result = Masked(Masked(step.Result, function), called),
        };
    }

    private ReadOnlyMemory<byte> Masked(ReadOnlyMemory<byte> payload, string function) =>
        FunctionAddress.TryParse(function, out var address)
        && node.Catalog.Current.TryFind(address.App, address.Function, out var found)
        && found.Sensitive is { } fields
            ? fields.Apply(new ReadOnlySequence<byte>(payload), contentType: null, found: []).Bytes
            : payload;

    private static ViewAnswer Missing(string function, string id) =>
        ViewAnswer.Refuse(
            ViewAnswer.NotFound,
            $"There is no workflow '{id}' of '{function}', or its status is no longer kept."
        );

    private static bool TryRead(
        ViewQuery from,
        out WorkflowQuery query,
        [NotNullWhen(false)] out string? problem
    )
    {
        query = new WorkflowQuery();
        foreach (var (name, value) in from.Arguments)
        {
            if (With(query, name, value) is not { } wanted)
            {
                problem = $"'{name}={value}' is not a valid filter; expected: {Expected}.";
                return false;
            }

            query = wanted;
        }

        problem = null;
        return true;
    }

    private static WorkflowQuery? With(WorkflowQuery query, string name, string value) =>
        name switch
        {
            "app" when value.Length > 0 => query with { App = value },
            "function" when value.Split('/') is [{ Length: > 0 } app, { Length: > 0 } function] =>
                query with
                {
                    App = app,
                    Function = function,
                },
            "function" when value.Length > 0 => query with { Function = value },
            "state" when StateOf(value) is { } state => query with { State = state },
            "after" when value.Length > 0 => query with { After = value },
            "limit" when Number(value) is >= 1 and <= WorkflowQuery.PageMax and var limit =>
                query with
                {
                    Limit = limit,
                },
            _ => null,
        };

    private static WorkflowState? StateOf(string name)
    {
        foreach (var state in Enum.GetValues<WorkflowState>())
        {
            if (WorkflowStatusJson.NameOf(state) == name)
            {
                return state;
            }
        }

        return null;
    }

    private static int? Number(string value) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : null;
}
