using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Messages;

namespace Waverless.Compatibility;

/// <summary>The rules for jobs on a host that keeps behaviors of earlier releases.</summary>
internal sealed class EarlierJobRules(IJobRules latest, Behaviors behaviors) : IJobRules
{
    public bool AwaitsCancelled => behaviors.StrictJobs;

    public TimeSpan IdLifetime => behaviors.StrictJobs ? latest.IdLifetime : TimeSpan.Zero;

    public static IJobRules Adapt(IJobRules latest, Behaviors behaviors) =>
        behaviors
            is {
                StrictJobs: true,
                StrictCancellation: true,
                KeepLargeResults: true,
                FailJobsOnErrorStatus: true
            }
            ? latest
            : new EarlierJobRules(latest, behaviors);

    public MessageRejection? Refuse(FunctionAddress function, JobTag tag) =>
        behaviors.StrictJobs ? latest.Refuse(function, tag) : null;

    public MessageRejection? Refuse(FunctionAddress function, JobOptions options) =>
        behaviors.StrictJobs ? latest.Refuse(function, options) : null;

    public string? CallerOf(Message job) => behaviors.StrictJobs ? latest.CallerOf(job) : null;

    public InvocationResult? Validate(FunctionAddress function, in InvocationResult result) =>
        behaviors.KeepLargeResults ? latest.Validate(function, result) : null;

    public JobVerdict Judge(FunctionAddress function, JobTag tag, in InvocationResult result)
    {
        var isError = latest.Judge(function, tag, result).IsFailure;
        if (isError && !behaviors.FailJobsOnErrorStatus)
        {
            behaviors.Traps.Report(
                nameof(Behaviors.FailJobsOnErrorStatus),
                $"A job of '{function}' counts as succeeded despite status {result.HttpStatus}."
            );
        }
        else if (isError && tag.OnFailure is not null && !behaviors.StrictJobs)
        {
            behaviors.Traps.Report(
                nameof(Behaviors.StrictJobs),
                $"A job of '{function}' failed by its status, and did not run its OnFailure."
            );
        }

        return new(
            IsFailure: isError && behaviors.FailJobsOnErrorStatus,
            Continues: behaviors.StrictJobs,
            KeepsResult: behaviors.KeepLargeResults
                || result.Body.Length <= JobLimits.ResultBytesMax
        );
    }

    public void EndAttempt(Commit commit, ReplyAddress caller, EventRecord record)
    {
        if (behaviors.StrictCancellation)
        {
            latest.EndAttempt(commit, caller, record);
        }
    }
}
