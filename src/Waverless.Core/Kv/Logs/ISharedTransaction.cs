using Waverless.Invocations;

namespace Waverless.Kv.Logs;

/// <summary>
/// A database transaction of a function. The function's commit and the transaction take effect
/// together. Not thread-safe.
/// </summary>
internal interface ISharedTransaction
{
    /// <summary>
    /// The reason why the database has rolled back the transaction. Null if it has not.
    /// </summary>
    TransactionFailure? Failure { get; }

    /// <summary>
    /// Completes when the database has responded to the last statement. Do not close the connection
    /// earlier, because closing could cancel a commit that is waiting for a standby server.
    /// </summary>
    Task WhenIdle { get; }

    /// <summary>
    /// Whether deferred constraints have been checked, so that the commit cannot wait for row locks.
    /// </summary>
    bool IsChecked { get; }

    /// <summary>Whether the function has read nothing from its partition except its own events.</summary>
    bool IsIndependent { get; set; }

    /// <summary>Called when the transaction has committed with a staged commit. Must not throw.</summary>
    Action? OnStaged { get; set; }

    /// <summary>
    /// Checks deferred constraints after the function has ended. Sets <see cref="Failure"/> if the
    /// transaction cannot be committed.
    /// </summary>
    /// <param name="mayDefer">
    /// Whether the check can be left to the commit, which saves a round trip. The caller must then commit
    /// to the partition if the result is true, and be able to run the function again.
    /// </param>
    /// <returns>
    /// Whether the transaction may have changed local rows. Notifications and foreign tables do not count, so
    /// the caller must commit in any case.
    /// </returns>
    ValueTask<bool> CompleteAsync(bool mayDefer = false);

    /// <summary>
    /// Commits only the database transaction, without a commit to a partition. Sets
    /// <see cref="Failure"/> if the commit fails.
    /// </summary>
    ValueTask CommitAsync();

    /// <summary>Like <see cref="CommitAsync"/>, for the store of a test host, which has no log.</summary>
    void CommitWithoutLog() => throw new NotSupportedException();
}

/// <summary>The reason why the database has rolled back a transaction.</summary>
/// <param name="Status">
/// Status of the invocation. If the status is <see cref="InvocationStatus.Conflict"/>, the function
/// runs again at once.
/// </param>
/// <param name="Reason">Error message for users.</param>
internal sealed record TransactionFailure(InvocationStatus Status, string Reason)
{
    /// <summary>Whether <c>RAISE</c> has reported the conflict, which can be permanent.</summary>
    public bool IsStatementError { get; init; }

    /// <summary>Whether the function's own code has asked for the rollback.</summary>
    public bool IsRequested { get; init; }
}
