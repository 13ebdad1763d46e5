using Waverless.Runtime;

namespace Waverless.Jobs.Methods;

/// <summary>Identifies the job that a function runs.</summary>
public static class FunctionContextJobIdExtensions
{
    /// <summary>Returns the id of the running job. Null if the function does not run as a job.</summary>
    /// <param name="context">Context of the invocation.</param>
    public static string? GetJobId(this FunctionContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return JobTag.Of(context.Call.Event) is { Caller: null } job
            ? new JobId(job.Key, context.Call.Home).ToString()
            : null;
    }
}
