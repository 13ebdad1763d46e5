namespace Waverless.Invocations;

/// <summary>Counts the consecutive failures of a deployed function on this node. Thread-safe.</summary>
internal sealed class FailureStreak
{
    /// <summary>Number of failures from which a function that never succeeded is failing.</summary>
    private const int FirstFailuresMin = 3;

    /// <summary>The number after a success, which exceeds the default attempts of one event.</summary>
    private const int LaterFailuresMin = 20;

    private long _count;
    private volatile bool _hasSucceeded;

    /// <summary>Number of consecutive failures. 0 unless the function counts as failing.</summary>
    public long Failing =>
        Volatile.Read(ref _count) is var count
        && count >= (_hasSucceeded ? LaterFailuresMin : FirstFailuresMin)
            ? count
            : 0;

    /// <summary>Counts a run, unless its caller or the node has decided the result.</summary>
    public void Record(in InvocationResult result, TriggerKind trigger)
    {
        if (result is { IsCompleted: true, HttpStatus: < 400 })
        {
            RecordSuccess();
        }
        else if (IsOwnFailure(result, trigger))
        {
            RecordFailure();
        }
    }

    public void RecordFailure() => Interlocked.Increment(ref _count);

    public void Clear() => (_count, _hasSucceeded) = (0, false);

    public void RecordSuccess()
    {
        // Parallel runs of a healthy function only read the fields.
        if (!_hasSucceeded || Volatile.Read(ref _count) > 0)
        {
            _hasSucceeded = true;
            Volatile.Write(ref _count, 0);
        }
    }

    private static bool IsOwnFailure(in InvocationResult result, TriggerKind trigger) =>
        result.Status switch
        {
            InvocationStatus.Completed => result.HttpStatus >= 500,
            InvocationStatus.PermissionDenied => result is { HttpStatus: not 403, IsDenied: false },

            // An event has no caller that could correct its payload.
            InvocationStatus.BadPayload => trigger
                is not (TriggerKind.Host or TriggerKind.Http or TriggerKind.Rpc),
            InvocationStatus.Failed
            or InvocationStatus.TimedOut
            or InvocationStatus.Trapped
            or InvocationStatus.StackExhausted
            or InvocationStatus.OutOfMemory
            or InvocationStatus.TooLarge
            or InvocationStatus.TooManyReads
            or InvocationStatus.Diverged => true,
            _ => false,
        };
}
