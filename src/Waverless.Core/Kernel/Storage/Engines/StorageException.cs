using Waverless.Invocations;

namespace Waverless.Kv;

/// <summary>Reason for a <see cref="StorageException"/>.</summary>
public enum StorageError
{
    /// <summary>
    /// Another process uses the data folder. The operator must stop that process or choose another
    /// folder.
    /// </summary>
    FolderInUse,

    /// <summary>
    /// The data folder was written by a newer version of Waverless. The operator must install that
    /// version.
    /// </summary>
    NewerFormat,

    /// <summary>
    /// The data folder cannot be created, read or written. The operator must check the path and its
    /// permissions.
    /// </summary>
    FolderUnusable,

    /// <summary>The stored data is corrupted. The operator must restore a backup.</summary>
    Corrupted,

    /// <summary>
    /// The change log no longer contains the requested changes. The caller must start again with a
    /// scan.
    /// </summary>
    Compacted,

    /// <summary>
    /// The revision or token belongs to another partition, or to another incarnation of the store
    /// (for example, from before a backup was restored). This is an error in the caller's request.
    /// </summary>
    ForeignRevision,

    /// <summary>The engine is closed.</summary>
    Closed,

    /// <summary>
    /// The disk failed or is full. The operator must repair it or free space.
    /// </summary>
    Failed,

    /// <summary>
    /// The engine does not support the operation. Its capabilities show which operations it
    /// supports. This is an error in the caller's request.
    /// </summary>
    Unsupported,

    /// <summary>
    /// The folder is not a backup, or the backup is incomplete or was changed. The operator must
    /// use another backup.
    /// </summary>
    BackupInvalid,

    /// <summary>
    /// The continuation token was not created by this store for this scan. This is an error in the
    /// caller's request.
    /// </summary>
    TokenInvalid,

    /// <summary>
    /// The node that owns the partition cannot be reached, or the partition is being moved. Try
    /// again later.
    /// </summary>
    Unavailable,
}

/// <summary>Thrown by storage engines when an operation fails.</summary>
/// <param name="error">Reason for the failure.</param>
/// <param name="message">Error message that says what failed and what was expected.</param>
/// <param name="inner">Exception that caused the failure. Null if there is none.</param>
public sealed class StorageException(StorageError error, string message, Exception? inner = null)
    : Exception(message, inner)
{
    /// <summary>Reason for the failure.</summary>
    public StorageError Error { get; } = error;

    internal FailureCode Code
    {
        get =>
            Error == StorageError.Unavailable
                ? ErrorTexts.OfEngine(field, Message)
                : CopiedErrors.CodeOf(field, Message);
        init;
    } = inner is StorageException cause && cause.Error == error ? cause.Code : FailureCode.None;
}
