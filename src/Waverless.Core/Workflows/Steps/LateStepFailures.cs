using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Waverless.Invocations;
using Waverless.Kv.Logs;

namespace Waverless.Workflows;

/// <summary>
/// Keeps the error of a step's queued SQL. The workflow's code has already received the step's result, so the
/// turn runs again, and then records the error instead of running the step.
/// </summary>
internal static class LateStepFailures
{
    private static readonly ConditionalWeakTable<Invocation, Dictionary<long, Exception>> Turns =
    [];

    public static void Add(Invocation turn, long step, TransactionFailure failure)
    {
        // A conflict or an outage uses no attempt of the step.
        if (
            failure.IsStatementError
            || failure.Status is not (InvocationStatus.Conflict or InvocationStatus.Unavailable)
        )
        {
            Turns.GetOrAdd(turn, static _ => [])[step] =
                failure.Thrown?.Exception
                ?? new InvocationRefusedException(failure.Status, failure.Reason);
        }
    }

    public static void ThrowIfAny(Invocation turn, long step)
    {
        if (Turns.TryGetValue(turn, out var failures) && failures.Remove(step, out var failure))
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }
}
