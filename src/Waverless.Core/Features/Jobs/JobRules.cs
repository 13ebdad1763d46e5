using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Messages;
using Waverless.Transactions;

namespace Waverless.Jobs;

/// <summary>Refuses jobs and responses that a node cannot run or store. Thread-safe.</summary>
internal sealed class JobRules(AppCatalog catalog, KvLimits limits)
{
    /// <summary>Returns why a job must not be enqueued, or null.</summary>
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

    /// <summary>Returns why a job must not get an id, or null.</summary>
    /// <exception cref="ArgumentException">The address of a continuation is invalid.</exception>
    public MessageRejection? Refuse(FunctionAddress function, JobOptions options) =>
        Refuse(function, JobTag.Of("", function.App, options));

    /// <summary>Returns an error if a response is too large to store. Otherwise null.</summary>
    public InvocationResult? Validate(FunctionAddress function, in InvocationResult result) =>
        StoredResults.Validate(function, result, limits);
}
