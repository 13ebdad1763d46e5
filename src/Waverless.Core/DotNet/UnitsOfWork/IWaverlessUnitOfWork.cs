using Waverless.Invocations;

namespace Waverless.Runtime;

/// <summary>
/// Runs host code as one transaction, like the body of an atomic function. Its keys, entities, rows, timers
/// and sends commit together. Thread-safe.
/// </summary>
public interface IWaverlessUnitOfWork
{
    /// <summary>Returns a copy that runs in an app. A host with one app in code can omit this.</summary>
    /// <param name="app">Name of an app of .NET functions.</param>
    IWaverlessUnitOfWork InApp(string app);

    /// <summary>Returns a copy that changes the data of a partition key.</summary>
    /// <param name="key">The partition key, not encoded.</param>
    IWaverlessUnitOfWork InPartition(string key);

    /// <summary>Returns a copy with another time limit for all runs together. Default: 30 s.</summary>
    /// <param name="timeout">From 1 millisecond to 24 hours.</param>
    IWaverlessUnitOfWork WithTimeout(TimeSpan timeout);

    /// <summary>Runs code, commits its changes, and returns its result.</summary>
    /// <remarks>
    /// After a conflict, the code runs again in a new service scope. An exception of the code rolls back its
    /// changes, and is rethrown. In an atomic function, a step or another unit of work, the code joins that
    /// transaction.
    /// </remarks>
    /// <typeparam name="TResult">Type of the result.</typeparam>
    /// <param name="work">Receives the run's services, and a token that also ends at the timeout.</param>
    /// <param name="ct">Rolls the work back, unless its commit has begun.</param>
    /// <exception cref="InvalidOperationException">
    /// The calling code has an open database transaction, or a context with unsaved changes.
    /// </exception>
    /// <exception cref="InvocationRefusedException">The work timed out, or its commit failed.</exception>
    Task<TResult> RunAsync<TResult>(
        Func<IServiceProvider, CancellationToken, Task<TResult>> work,
        CancellationToken ct = default
    );
}
