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
    private static readonly ConditionalWeakTable<object, Dictionary<long, Exception>> Turns = [];

    public static void Add(TurnContext turn, long step, TransactionFailure failure)
    {
        // A conflict or a stop of the node uses no attempt of the step.
        if (
            failure.IsStatementError
            || failure.Status is not (InvocationStatus.Conflict or InvocationStatus.Cancelled)
        )
        {
            Turns.GetOrAdd(KeyOf(turn), static _ => [])[step] =
                failure.Thrown?.Exception
                ?? new InvocationRefusedException(failure.Status, failure.Reason);
        }
    }

    public static void ThrowIfAny(TurnContext turn, long step)
    {
        if (
            Turns.TryGetValue(KeyOf(turn), out var failures)
            && failures.Remove(step, out var failure)
        )
        {
            ExceptionDispatchInfo.Throw(failure);
        }
    }

    // After a timeout, the message gets another invocation.
    private static object KeyOf(TurnContext turn) => (object?)turn.Host.Source?.Event ?? turn.Call;
}
