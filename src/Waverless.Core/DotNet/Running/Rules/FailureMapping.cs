using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime.Managed.Rules;

/// <summary>Converts the exceptions of .NET functions to the failures that their callers see.</summary>
internal interface IFailureMapping
{
    /// <summary>Adds an exception to its result if the host's HTTP middleware may handle it.</summary>
    InvocationResult Attach(in InvocationResult result, Exception exception, TriggerKind trigger);

    InvocationResult OfWrite(KvWriteException refused, FunctionAddress function);

    /// <summary>Returns the status of a batch's event for which the node has refused an operation.</summary>
    InvocationStatus StatusInBatch(InvocationStatus refusal);
}

internal sealed class FailureMapping : IFailureMapping
{
    public InvocationResult Attach(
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

    public InvocationResult OfWrite(KvWriteException refused, FunctionAddress function) =>
        refused.Result.Status == CommitStatus.ConditionFailed
            ? CommitFailures.ToResult(refused)
            : CommitFailures.ToResult(refused.Result, function);

    // A status without an error class, such as an overload, keeps the retry rules of 'failed'.
    public InvocationStatus StatusInBatch(InvocationStatus refusal) =>
        ErrorClasses.Of(refusal) == ErrorClass.Other ? InvocationStatus.Failed : refusal;
}
