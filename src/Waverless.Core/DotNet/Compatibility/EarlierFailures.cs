using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime.Managed.Rules;

namespace Waverless.Compatibility;

/// <summary>Reports failures as earlier releases did, for each behavior that is off.</summary>
internal sealed class EarlierFailures(Behaviors behaviors) : IFailureMapping
{
    private static readonly FailureMapping Current = new();

    public static IFailureMapping Select(Behaviors behaviors) =>
        behaviors
            is { RethrowExceptions: true, ThrowOnRefusedWrites: true, ClassifyBatchErrors: true }
            ? Current
            : new EarlierFailures(behaviors);

    public InvocationResult Attach(
        in InvocationResult result,
        Exception exception,
        TriggerKind trigger
    ) => behaviors.RethrowExceptions ? Current.Attach(result, exception, trigger) : result;

    public InvocationResult OfWrite(KvWriteException refused, FunctionAddress function) =>
        behaviors.ThrowOnRefusedWrites
            ? Current.OfWrite(refused, function)
            : CommitFailures.ToResult(refused.Result, function);

    public InvocationStatus StatusInBatch(InvocationStatus refusal) =>
        behaviors.ClassifyBatchErrors ? Current.StatusInBatch(refusal) : InvocationStatus.Failed;
}
