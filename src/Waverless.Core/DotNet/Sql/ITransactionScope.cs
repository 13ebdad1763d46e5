using Waverless.Kv.Logs;
using Waverless.Sql;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Provides the database transaction of an invocation. Registered as a scoped service in hosts whose
/// functions can use database transactions.
/// </summary>
internal interface ITransactionScope : IAsyncDisposable
{
    /// <summary>The transaction. Null if the function has not requested it.</summary>
    ISharedTransaction? Transaction { get; }

    /// <summary>Whether the run has tried to connect, and has received no working connection.</summary>
    bool IsUnreached { get; }

    /// <summary>Whether <see cref="SaveAsync"/> can have work to do.</summary>
    bool NeedsSave { get; }

    /// <summary>Whether a context has changes that the code has not tried to save.</summary>
    bool HasUnsavedChanges { get; }

    /// <summary>Writes queued statements, or fails the transaction if the code has rolled back.</summary>
    /// <exception cref="InvalidOperationException">The run would commit with unsaved changes.</exception>
    ValueTask SaveAsync(bool isError, CancellationToken ct);

    /// <summary>Makes a rollback of the caller's ambient transaction count as that of the run.</summary>
    void ObserveAmbient();

    /// <summary>Sets the invocation that the service scope belongs to.</summary>
    /// <param name="context">The invocation.</param>
    /// <param name="earlier">Lends its open transaction, and must be disposed later. Null for none.</param>
    void Open(FunctionContext context, ITransactionScope? earlier = null);

    /// <summary>
    /// Opens the database connection in advance, so that requesting the transaction does not block
    /// the function's thread.
    /// </summary>
    ValueTask ConnectAsync(CancellationToken ct);

    /// <summary>Ends the transaction of code that still runs. Completes when disposal is safe.</summary>
    Task AbandonAsync(Task running);

    /// <summary>Ends a statement that a leftover task still runs, so that disposal is safe.</summary>
    Task EndStatementAsync();

    /// <summary>Frees an unused connection. Returns whether synchronous code has needed one.</summary>
    bool KeepConnectionIfUsed();

    /// <summary>
    /// Returns the database error that caused an exception in the function. Null if the exception has another
    /// cause.
    /// </summary>
    TransactionFailure? FailureOf(Exception exception);
}

/// <summary>Hides the ambient transaction from the rest of the calling asynchronous method.</summary>
/// <remarks>The result needs no disposal, because it ends with the method's execution context.</remarks>
internal delegate object? AmbientSuppression();
