namespace Waverless.Transactions;

/// <summary>Limits of atomic functions.</summary>
internal static class TransactionLimits
{
    /// <summary>Maximum size of a commit with <c>LongTransactions</c>.</summary>
    public const int BytesMax = 64 << 20;

    /// <summary>Maximum number of operations in such a commit, because tiny ones also cost memory.</summary>
    public const int OperationsMax = 1_000_000;

    /// <summary>Maximum size of a response that the built-in engines store.</summary>
    public const int LargeResultBytesMax = 8 << 20;

    /// <summary>Duration from which a run is long, and must not delay requests.</summary>
    public static readonly TimeSpan LongRun = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Maximum number of keys that a serializable run can read without <c>LongTransactions</c>. A run that
    /// reads more keys fails with <c>TooManyReads</c>.
    /// </summary>
    public const int ReadsMax = 1_000;

    /// <summary>
    /// Maximum number of separate ranges that a serializable run can scan. A run that scans more
    /// ranges fails with <c>TooManyReads</c>. The pages of one scan count as one range.
    /// </summary>
    public const int RangesMax = 64;

    /// <summary>
    /// Number of conflicts after which an invocation gets the exclusive right to commit in its partition.
    /// </summary>
    public const int ConflictsMax = 5;

    /// <summary>Maximum number of hot keys on a node. Runs do not queue for further keys.</summary>
    public const int HotKeysMax = 10_000;

    /// <summary>Maximum number of hot ranges on a node. Runs do not queue for further ranges.</summary>
    public const int HotRangesMax = 256;

    /// <summary>
    /// Maximum number of calls to other functions in one run. A run that makes more calls fails
    /// with <c>TooLarge</c>.
    /// </summary>
    public const int CallsMax = 1_000;

    /// <summary>
    /// Maximum size in bytes of a call's recorded result without <c>KeepLargeResults</c>. With a larger
    /// result, the call is made again if the calling function is retried.
    /// </summary>
    public const int ResultBytesMax = 64 * 1024;

    /// <summary>
    /// Number of hours after which a call's recorded result expires if the calling function's event
    /// never completes.
    /// </summary>
    public const int ResultRetentionHours = 24;
}
