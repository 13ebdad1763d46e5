using Waverless.Kv;

namespace Waverless.Storage.Keyspaces;

/// <summary>Outcome of writing a batch.</summary>
/// <param name="Status">Committed, rejected (nothing took effect) or unknown.</param>
/// <param name="Rejection">Cause of a failed write.</param>
/// <param name="Reason">Error message. Null if the write succeeded without the reserve.</param>
internal readonly record struct WriteOutcome(
    CommitStatus Status,
    CommitRejection Rejection,
    string? Reason
)
{
    /// <summary>Outcome of a successful write.</summary>
    public static WriteOutcome Written => default;

    /// <summary>Whether the disk is full, and the batch was accepted into the reserve.</summary>
    public bool HasUsedReserve { get; init; }

    /// <summary>Whether the store accepts no more writes until it is opened again.</summary>
    public bool IsFatal => Rejection == CommitRejection.StorageFailed || HasExceededQuota;

    /// <summary>Whether a disk quota is used up. RocksDB resumes only after a full disk.</summary>
    public bool HasExceededQuota { get; init; }

    /// <summary>Whether all records were written.</summary>
    public bool IsWritten => Status == CommitStatus.Committed;
}
