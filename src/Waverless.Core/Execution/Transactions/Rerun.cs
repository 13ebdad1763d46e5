using Waverless.Invocations;

namespace Waverless.Transactions;

/// <summary>State that an invocation keeps between its runs after a conflict.</summary>
internal sealed class Rerun(FunctionRunner runner, FunctionCall call) : IDisposable
{
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Number of runs that ended with a conflict.</summary>
    public int Conflicts { get; private set; }

    /// <summary>
    /// The invocation's exclusive right to commit to the partition, acquired after too many conflicts.
    /// Null if the invocation has not needed it.
    /// </summary>
    public Turn? Turn { get; private set; }

    /// <summary>
    /// Key or range on which a rerun had a conflict, so that the next run takes its turn before any read.
    /// Null if there is none.
    /// </summary>
    public KeyScope? Contested { get; set; }

    /// <summary>Recorded calls to other functions in earlier runs.</summary>
    public CallLog? Calls { get; private set; }

    /// <summary>
    /// Returns whether the function must run again. After too many conflicts, first waits for the
    /// exclusive right to commit to the partition (<see cref="Turn"/>).
    /// </summary>
    public async ValueTask<bool> PrepareAsync(FunctionOutcome outcome)
    {
        if (!outcome.IsConflict)
        {
            return false;
        }

        Conflicts++;
        runner.Transactions.RecordConflict(call.Invocation.Address);
        Calls = outcome.Calls;
        if (IsCancelledOrExpired() || !call.Invocation.CanRunAgain)
        {
            return false;
        }

        call.Invocation.Batch?.Restart();
        if (Conflicts < TransactionLimits.ConflictsMax)
        {
            return true;
        }

        using var bound = call.BoundWait(runner.Time);
        try
        {
            if (Turn is not { IsHeld: true })
            {
                Turn = await runner.Turns.EnterAsync(call.Invocation.Home, bound.Token);
            }
            else
            {
                // This invocation already has the exclusive right to commit, which blocks only other
                // atomic functions. Another kind of writer caused the conflict, so give that writer
                // time to finish.
                await Task.Delay(GetRetryDelay(), runner.DelayClock, bound.Token);
            }
        }
        catch (OperationCanceledException)
        {
            return false;
        }

        return !IsCancelledOrExpired();
    }

    /// <inheritdoc cref="CallLimiter.AdmitRerunAsync"/>
    public ValueTask<FunctionOutcome?> AdmitAsync() =>
        new CallLimiter(runner, call.Invocation).AdmitRerunAsync(call.Cancellation);

    public void Dispose() => Turn?.Dispose();

    private bool IsCancelledOrExpired() =>
        call.Cancellation.IsCancellationRequested
        || call.Invocation.Deadline.Remaining(runner.Time) == TimeSpan.Zero;

    private TimeSpan GetRetryDelay()
    {
        var doublings = Math.Min(Conflicts - TransactionLimits.ConflictsMax, 10);
        var pause = TimeSpan.FromMilliseconds(1L << doublings);
        return pause < MaxRetryDelay ? pause : MaxRetryDelay;
    }
}
