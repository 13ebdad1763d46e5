using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Transactions;

namespace Waverless.Jobs;

/// <summary>The decisions about jobs that differ between the levels of defaults. Thread-safe.</summary>
internal interface IJobRules
{
    /// <summary>Whether a cancelled attempt lasts until its function ends, on whichever node.</summary>
    bool AwaitsCancelled { get; }

    /// <summary>Time after the creation of an id in which its job can still be committed.</summary>
    TimeSpan IdLifetime { get; }

    /// <summary>Returns why a job must not be enqueued, or null.</summary>
    MessageRejection? Refuse(FunctionAddress function, JobTag tag);

    /// <summary>Returns why a job must not get an id, or null.</summary>
    /// <exception cref="ArgumentException">The address of a continuation is invalid.</exception>
    MessageRejection? Refuse(FunctionAddress function, JobOptions options);

    /// <summary>Returns the principal whose calls share idempotency keys with a job, or null.</summary>
    string? CallerOf(Message job);

    /// <summary>Returns an error if a response is too large to store. Otherwise null.</summary>
    InvocationResult? Validate(FunctionAddress function, in InvocationResult result);

    /// <summary>Decides how a job ends whose function has returned.</summary>
    JobVerdict Judge(FunctionAddress function, JobTag tag, in InvocationResult result);

    /// <summary>Records in a commit that the attempt of a workflow's call has an outcome.</summary>
    void EndAttempt(Commit commit, ReplyAddress caller, EventRecord record);
}

/// <summary>The effect of a response on its job.</summary>
/// <param name="IsFailure">Whether the job fails, without a retry.</param>
/// <param name="Continues">Whether a failure starts the job's <c>OnFailure</c>.</param>
/// <param name="KeepsResult">Whether the status contains the response.</param>
internal readonly record struct JobVerdict(bool IsFailure, bool Continues, bool KeepsResult);

/// <summary>The rules of the latest level.</summary>
internal sealed class JobRules(AppCatalog catalog, KvLimits limits, TimeSpan retention) : IJobRules
{
    public bool AwaitsCancelled => true;

    public TimeSpan IdLifetime => retention;

    public MessageRejection? Refuse(FunctionAddress function, JobTag tag)
    {
        foreach (var one in (ReadOnlySpan<FunctionAddress?>)[function, tag.Then, tag.OnFailure])
        {
            if (
                one is { } target
                && catalog.Current.TryFind(target.App, target.Function, out var found)
                && found.Manifest.IsWorkflow
            )
            {
                return new(
                    InvocationStatus.BadPayload,
                    $"'{target}' is a workflow, and a job would succeed as soon as the workflow starts. Use "
                        + "IWorkflows.StartAsync, context.StartWorkflowAsync, or a request without "
                        + "'Prefer: respond-async'."
                );
            }
        }

        return null;
    }

    public MessageRejection? Refuse(FunctionAddress function, JobOptions options) =>
        Refuse(function, JobTag.Of("", function.App, options));

    public string? CallerOf(Message job) => job.Principal;

    public InvocationResult? Validate(FunctionAddress function, in InvocationResult result) =>
        ResultRules.Validate(function, result, limits);

    public JobVerdict Judge(FunctionAddress function, JobTag tag, in InvocationResult result) =>
        new(IsFailure: result.HttpStatus >= 400, Continues: true, KeepsResult: true);

    public void EndAttempt(Commit commit, ReplyAddress caller, EventRecord record) =>
        commit.Delete(caller.AttemptKeyOf(record), KeyArea.System);
}
