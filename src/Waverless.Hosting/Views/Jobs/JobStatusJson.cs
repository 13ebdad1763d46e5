using System.Text.Json;
using Waverless.Invocations;
using Waverless.Jobs;

namespace Waverless.Hosting.Views;

/// <summary>Writes the status of jobs as JSON for API responses.</summary>
internal static class JobStatusJson
{
    /// <summary>Returns the name of a state, such as <c>waiting</c>.</summary>
#pragma warning disable CA1308 // The names are part of the API.
    public static string NameOf(JobState state) => state.ToString().ToLowerInvariant();
#pragma warning restore CA1308

    /// <summary>Writes the status of a job as properties of the current JSON object.</summary>
    /// <param name="json">The writer, positioned within an object.</param>
    /// <param name="job">The job.</param>
    /// <param name="withErrors">
    /// Whether to include the error. The error can contain exception details that some callers must
    /// not see.
    /// </param>
    /// <param name="withResult">Whether the response of the function is included.</param>
    public static void WriteMembers(Utf8JsonWriter json, Job job, bool withErrors, bool withResult)
    {
        json.WriteString("id", job.Id);
        json.WriteString("function", job.Function.ToString());
        json.WriteString("state", NameOf(job.State));
        json.WriteNumber("attempts", job.Attempts);
        json.WriteString("createdAt", job.CreatedAt);
        json.WriteIfAny("dueAt", job.DueAt);
        json.WriteIfAny("startedAt", job.StartedAt);
        json.WriteIfAny("endedAt", job.EndedAt);
        if (job.IsCancelling)
        {
            json.WriteBoolean("cancelling", true);
        }

        if (job.Progress is { } progress)
        {
            json.WriteNumber("progress", progress);
        }

        json.WriteIfAny("progressText", job.ProgressText);
        json.WriteIfAny("error", withErrors ? job.Error : null);
        json.WriteIfAny("continuedBy", job.ContinuedBy);
        if (withResult && job.Result is { } result)
        {
            WriteResult(json, result);
        }
    }

    private static void WriteResult(Utf8JsonWriter json, in InvocationResult result)
    {
        json.WriteIfAny("contentType", result.ContentType);
        var isJson =
            result.ContentType?.Contains("json", StringComparison.OrdinalIgnoreCase) == true;
        json.WriteContent("result", result.Body.Span, isJson);
    }
}
