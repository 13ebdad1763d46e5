namespace Waverless.Transactions;

/// <summary>State that an invocation keeps between its runs after a conflict.</summary>
internal sealed class Rerun : IDisposable
{
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>Number of runs that ended with a conflict.</summary>
    public int Conflicts { get; set; }

    /// <summary>
    /// The invocation's exclusive right to commit to the partition, acquired after too many conflicts.
    /// Null if the invocation has not needed it.
    /// </summary>
    public CommitRight? CommitRight { get; set; }

    /// <summary>
    /// Key or range on which a rerun had a conflict, so that the next run takes its hold before any read.
    /// Null if there is none.
    /// </summary>
    public KeyScope? Contested { get; set; }

    /// <summary>Recorded calls to other functions in earlier runs.</summary>
    public CallLog? Calls { get; set; }

    public void Dispose() => CommitRight?.Dispose();

    public TimeSpan GetRetryDelay()
    {
        var doublings = Math.Min(Conflicts - TransactionLimits.ConflictsMax, 10);
        var pause = TimeSpan.FromMilliseconds(1L << doublings);
        return pause < MaxRetryDelay ? pause : MaxRetryDelay;
    }
}
