using Waverless.Invocations;

namespace Waverless.Kv;

/// <summary>Status of a commit.</summary>
public enum CommitStatus
{
    /// <summary>All operations took effect at <see cref="CommitResult.Revision"/>.</summary>
    Committed,

    /// <summary>A condition was not met. No operation took effect.</summary>
    ConditionFailed,

    /// <summary>
    /// The commit was rejected, and no operation took effect. <see cref="CommitResult.Rejection"/>
    /// contains the reason.
    /// </summary>
    Rejected,

    /// <summary>
    /// The result is unknown. The commit may have taken effect. To be able to repeat a batch safely,
    /// set <see cref="KvBatch.IdempotencyKey"/>.
    /// </summary>
    Unknown,
}

/// <summary>Reason why a commit was rejected.</summary>
public enum CommitRejection
{
    /// <summary>The commit was not rejected.</summary>
    None,

    /// <summary>
    /// The disk is full or a storage limit was reached. Reads still work. The operator must free
    /// space or raise the limit.
    /// </summary>
    StorageFull,

    /// <summary>The disk failed. The operator must repair it.</summary>
    StorageFailed,

    /// <summary>
    /// The backlog of events has reached its limit. The caller should send fewer requests and try
    /// again later.
    /// </summary>
    Overloaded,

    /// <summary>
    /// A key, value or batch is larger than allowed. This is an error in the caller's request.
    /// </summary>
    TooLarge,

    /// <summary>
    /// The commit's bytes or one of its values are malformed. This is an error in the caller's request.
    /// </summary>
    Malformed,

    /// <summary>
    /// The keys belong to more than one partition. This is an error in the caller's request.
    /// </summary>
    CrossPartition,

    /// <summary>The engine is closed or closing.</summary>
    Closed,

    /// <summary>
    /// The target function of a message is not deployed, or the manifests do not allow the
    /// message. This is an error in the caller's request.
    /// </summary>
    NotDeliverable,

    /// <summary>
    /// The idempotency key is invalid or was used with different content. This is an error in the
    /// caller's request.
    /// </summary>
    IdempotencyKeyReused,

    /// <summary>
    /// The app would exceed its storage quota. Deletions are always allowed, so the app can free
    /// space.
    /// </summary>
    QuotaExceeded,

    /// <summary>
    /// The commit refers to a function that is not deployed. This is an error in the caller's
    /// request.
    /// </summary>
    UnknownFunction,

    /// <summary>
    /// The node that owns the partition cannot be reached, or the partition is being moved. Try
    /// again later.
    /// </summary>
    Unavailable,

    /// <summary>
    /// The database rolled back the function's SQL transaction. The commit was rejected, because the
    /// commit and the transaction can only take effect together.
    /// </summary>
    TransactionFailed,

    /// <summary>A key begins like the pattern of a trigger, but matches no pattern of its app.</summary>
    UndeclaredKey,
}

/// <summary>Result of a commit. Expected failures are returned as results and not thrown.</summary>
/// <param name="Status">Status of the commit.</param>
/// <param name="Revision">Revision of the commit if it took effect.</param>
/// <param name="FailedCondition">
/// Index of the first condition that was not met. -1 if no condition failed.
/// </param>
/// <param name="Rejection">Reason for a rejection.</param>
/// <param name="Reason">Error message for users. Null if the commit was not rejected.</param>
public readonly record struct CommitResult(
    CommitStatus Status,
    Revision Revision,
    int FailedCondition = -1,
    CommitRejection Rejection = CommitRejection.None,
    string? Reason = null
)
{
    /// <summary>Whether the commit took effect.</summary>
    public bool IsCommitted => Status == CommitStatus.Committed;

    internal FailureCode Code
    {
        get =>
            Rejection == CommitRejection.Unavailable
                ? ErrorTexts.OfEngine(field, Reason)
                : CopiedErrors.CodeOf(field, Reason);
        init;
    }

    /// <summary>Creates the result of a commit that took effect.</summary>
    /// <param name="revision">Revision of the commit.</param>
    public static CommitResult Committed(Revision revision) =>
        new(CommitStatus.Committed, revision);

    /// <summary>Creates the result of a commit with a condition that was not met.</summary>
    /// <param name="index">
    /// Index of the condition, in the order in which conditions were added.
    /// </param>
    public static CommitResult ConditionFailed(int index) =>
        new(CommitStatus.ConditionFailed, default, index);

    /// <summary>Creates the result of a rejected commit.</summary>
    /// <param name="rejection">Reason for the rejection.</param>
    /// <param name="reason">
    /// Error message that says what was rejected and what was expected.
    /// </param>
    public static CommitResult Rejected(CommitRejection rejection, string reason) =>
        new(CommitStatus.Rejected, default, -1, rejection, reason);

    internal static CommitResult Rejected(
        CommitRejection rejection,
        string reason,
        FailureCode code
    ) => new(CommitStatus.Rejected, default, -1, rejection, reason) { Code = code };
}
