using Waverless.Invocations;

namespace Waverless.Workflows;

/// <summary>The code that undoes a failed run, and the room that this code has in the history.</summary>
internal sealed class Compensations(ReplayCursor cursor)
{
    private Stack<Func<Task>>? _pending;
    private long _undoneFromBytes;

    // The oldest step that directly preceded the registration of a compensation.
    private long? _firstUndone;

    /// <summary>Error that triggered the compensations. Null if the code has not failed.</summary>
    public string? Cause { get; private set; }

    /// <summary>Range of steps that the compensations undo. Null if no compensation has started.</summary>
    public StepRange? Undone { get; private set; }

    /// <summary>Number of inputs that the code had received when it last added a compensation.</summary>
    public int InputsAtLastAdd { get; private set; }

    public void Add(Func<Task> undo)
    {
        InputsAtLastAdd = cursor.Inputs;
        _firstUndone = Math.Min(_firstUndone ?? long.MaxValue, cursor.OldestRecent);
        (_pending ??= new()).Push(undo);
    }

    /// <summary>Records a failure, and returns the compensations from the newest to the oldest.</summary>
    public IEnumerable<Func<Task>> Unwind(string error)
    {
        Cause = error;
        Undone = _firstUndone is { } first ? new(first, cursor.LastBegun) : null;
        _undoneFromBytes = cursor.Bytes;
        while (_pending is { Count: > 0 })
        {
            yield return _pending.Pop();
        }
    }

    /// <summary>Throws if the history has no room for another step.</summary>
    public void EnsureWithinLimits(HistoryCapacity limits, bool isCleanup = false)
    {
        var (stepsMax, bytesMax) =
            Cause is null && !isCleanup
                ? (limits.StepsMax, limits.BytesMax)
                : (
                    limits.StepsMax + limits.CleanupStepsMax,
                    Math.Max(_undoneFromBytes, limits.BytesMax) + limits.CleanupBytesMax
                );
        if (cursor.Steps >= stepsMax || cursor.Bytes >= bytesMax)
        {
            throw new InvocationRefusedException(
                InvocationStatus.TooLarge,
                $"The workflow has {cursor.Steps} steps and a history of {cursor.Bytes} bytes; it must "
                    + $"stay below {stepsMax} steps and {bytesMax} bytes. "
                    + "Call ContinueAsNew to begin a new history."
            );
        }
    }
}
