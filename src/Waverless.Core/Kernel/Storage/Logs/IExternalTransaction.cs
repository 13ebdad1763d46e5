using Waverless.Invocations;

namespace Waverless.Kv.Logs;

/// <summary>A transaction outside the store, in which the log writes a commit. Not thread-safe.</summary>
internal interface IExternalTransaction
{
    /// <summary>
    /// The reason why the database has rolled back the transaction. Null if it has not.
    /// </summary>
    TransactionFailure? Failure { get; }

    /// <summary>
    /// Whether deferred constraints have been checked, so that the commit cannot wait for row locks.
    /// </summary>
    bool IsChecked { get; }

    /// <summary>Whether the statements run only when the commit is staged, so no row is locked yet.</summary>
    bool IsQueued => false;

    /// <summary>Whether the function has read nothing from its partition except its own events.</summary>
    bool IsIndependent { get; set; }

    /// <summary>Commits the transaction for the store of a test host, which has no log.</summary>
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

    /// <summary>The run's result for the exception of a queued statement. Otherwise null.</summary>
    public InvocationResult? Result { get; init; }
}
