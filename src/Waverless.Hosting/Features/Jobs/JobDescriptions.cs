using Waverless.Hosting.Api;
using Waverless.Jobs;

namespace Waverless.Hosting.Views;

/// <summary>Converts jobs to the records of the management API.</summary>
internal static class JobDescriptions
{
    /// <summary>Returns the name of a state, such as <c>waiting</c>.</summary>
#pragma warning disable CA1308 // The names are part of the API.
    public static string NameOf(JobState state) => state.ToString().ToLowerInvariant();

    public static JobAttemptInfo Describe(JobAttempt attempt) =>
        new(
            attempt.Number,
            attempt.Outcome.ToString().ToLowerInvariant(),
            attempt.StartedAt,
            attempt.EndedAt,
            attempt.Node == 0 ? null : attempt.Node,
            attempt.Invocation,
            attempt.Error
        );
#pragma warning restore CA1308

    /// <summary>Returns a job with its result, its error and its stack trace.</summary>
    public static JobDetail DetailOf(Job job)
    {
        var (type, body) = (job.Result?.ContentType, job.Result?.Body ?? default);
        var isJson = type?.Contains("json", StringComparison.OrdinalIgnoreCase) == true;
        var result = job.Result is null ? null : UserData.Of(body, isJson);
        return Describe(
            job,
            new JobDetail(type, result, UserData.BinaryOf(body.Span), job.StackTrace)
        );
    }

    public static T Describe<T>(Job job, T response)
        where T : JobFields =>
        response with
        {
            Id = job.Id,
            Tenant = TenantRows.IdOf(job.Tenant),
            Function = job.Function.ToString(),
            State = NameOf(job.State),
            Attempts = job.Attempts,
            CreatedAt = job.CreatedAt,
            DueAt = job.DueAt,
            StartedAt = job.StartedAt,
            EndedAt = job.EndedAt,
            Cancelling = job.IsCancelling ? true : null,
            Progress = job.Progress,
            ProgressText = job.ProgressText,
            Error = job.Error,
            ContinuedBy = job.ContinuedBy,
        };
}
