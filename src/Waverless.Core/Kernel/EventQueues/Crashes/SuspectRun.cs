namespace Waverless.Events;

/// <summary>Keeps the mark of a suspect current during its run. Thread-safe.</summary>
internal sealed class SuspectRun(FunctionLane lane, PendingEvent pending, IsolationTurn turn)
{
    private readonly Lock _lock = new();
    private bool _isInTurn = true;
    private bool _isAlone;
    private bool _hasEnded;

    /// <summary>Stores the mark. The function must not start earlier.</summary>
    public Task BeginAsync(bool isAlone)
    {
        using var locked = _lock.EnterScope();
        _isAlone = isAlone;
        return MarkLocked();
    }

    /// <summary>Stores that the run has outlasted its turn, and is no longer alone.</summary>
    public Task ExpireAsync()
    {
        using var locked = _lock.EnterScope();
        _isInTurn = false;
        return MarkLocked();
    }

    /// <summary>Clears the earlier deaths after the run has stored work that it will not repeat.</summary>
    public Task ProgressAsync()
    {
        using var locked = _lock.EnterScope();
        if (pending.Suspicion == Suspicion.Least)
        {
            return Task.CompletedTask;
        }

        pending.Suspicion = Suspicion.Least;
        return MarkLocked();
    }

    /// <summary>Clears the suspicion, and ends the turn when that is stored.</summary>
    public async Task EndAsync()
    {
        Task written;
        lock (_lock)
        {
            _hasEnded = true;
            pending.Suspicion = default;
            pending.SuspectRun = null;
            written = lane.Partition.Marks.EndAsync([pending]);
        }

        await written;
        turn.End();
    }

    private Task MarkLocked() =>
        _hasEnded
            ? Task.CompletedTask
            : lane.Partition.Marks.MarkAsync(
                lane,
                pending,
                pending.Suspicion.AfterDeath(_isInTurn, _isInTurn && _isAlone)
            );
}
