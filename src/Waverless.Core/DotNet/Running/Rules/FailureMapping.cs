using Waverless.Apps;
using Waverless.Entities.Storing;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime.Managed.Rules;

/// <summary>Converts the exceptions of .NET functions to the failures that their callers see.</summary>
internal static class FailureMapping
{
    /// <summary>Adds an exception to its result if the host's HTTP middleware may handle it.</summary>
    public static InvocationResult Attach(
        in InvocationResult result,
        Exception exception,
        TriggerKind trigger
    ) =>
        trigger is TriggerKind.Http or TriggerKind.Host
            ? result with
            {
                Exception = exception,
            }
            : result;

    public static InvocationResult OfWrite(KvWriteException refused, FunctionAddress function) =>
        refused.Result switch
        {
            // A retry would have the same outdated entity, and would delay the later events of its key.
            { FailedCondition: StaleWrites.Condition } => InvocationResult.Fail(
                InvocationStatus.PermissionDenied,
                refused.Message
            ),
            { Status: CommitStatus.ConditionFailed } => CommitFailures.ToResult(refused),
            _ => CommitFailures.ToResult(refused.Result, function),
        };

    /// <summary>Returns the status of a batch's event for which the node has refused an operation.</summary>
    /// <remarks>A status without an error class, such as an overload, is retried like 'failed'.</remarks>
    public static InvocationStatus StatusInBatch(InvocationStatus refusal) =>
        ErrorClasses.Of(refusal) == ErrorClass.Other ? InvocationStatus.Failed : refusal;
}
