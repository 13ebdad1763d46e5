using System.Text.Json;
using Waverless.Workflows;

namespace Waverless.Hosting.Views;

/// <summary>Writes the status and the history of workflows as JSON for users.</summary>
internal static class WorkflowStatusJson
{
    /// <summary>Returns the name of a state, such as <c>needsAttention</c>.</summary>
    public static string NameOf(WorkflowState state) =>
        JsonNamingPolicy.CamelCase.ConvertName(state.ToString());

    /// <summary>Writes the JSON properties of a workflow, except its result.</summary>
    public static void WriteMembers(Utf8JsonWriter json, Workflow workflow)
    {
        json.WriteString("id", workflow.Id);
        json.WriteString("function", workflow.Function.ToString());
        json.WriteString("state", NameOf(workflow.State));
        if (workflow.WaitsFor.Count > 0)
        {
            json.WriteStartArray("waitsFor");
            foreach (var wait in workflow.WaitsFor)
            {
                json.WriteStringValue(wait);
            }

            json.WriteEndArray();
        }

        json.WriteNumber("steps", workflow.Steps);
        json.WriteNumber("continuations", workflow.Continuations);
        json.WriteString("createdAt", workflow.CreatedAt);
        json.WriteString("changedAt", workflow.ChangedAt);
        json.WriteIfAny("endedAt", workflow.EndedAt);
        json.WriteIfAny("error", workflow.Error);
    }

    /// <summary>Writes a workflow's history and result.</summary>
    public static void WriteHistory(
        Utf8JsonWriter json,
        IReadOnlyList<WorkflowStep> steps,
        ReadOnlyMemory<byte>? result
    )
    {
        json.WriteStartArray("history");
        foreach (var step in steps)
        {
            json.WriteStartObject();
            WriteStep(json, step);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (result is { } body)
        {
            json.WriteContent("result", body.Span, mayBeJson: true);
        }
    }

    private static void WriteStep(Utf8JsonWriter json, WorkflowStep step)
    {
        json.WriteNumber("step", step.Number);
        json.WriteString("kind", step.Kind);
        json.WriteString("name", step.Name);
        json.WriteString("startedAt", step.StartedAt);
        json.WriteIfAny("endedAt", step.EndedAt);
        json.WriteIfAny("dueAt", step.DueAt);
        json.WriteIfAny("child", step.Child);
        if (step.FailedAttempts > 0)
        {
            json.WriteNumber("failedAttempts", step.FailedAttempts);
        }

        json.WriteIfAny("error", step.Error);
        json.WriteIfAny("stackTrace", step.StackTrace);
        if (!step.Input.IsEmpty)
        {
            json.WriteContent("input", step.Input.Span, mayBeJson: true);
        }

        if (!step.Result.IsEmpty)
        {
            json.WriteContent("result", step.Result.Span, mayBeJson: true);
        }
    }
}
