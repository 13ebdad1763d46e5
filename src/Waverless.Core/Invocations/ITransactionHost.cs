using Waverless.Kv.Logs;

namespace Waverless.Invocations;

/// <summary>An invocation host that can commit a function's database transaction.</summary>
internal interface ITransactionHost
{
    /// <summary>Whether the function has requested a database transaction before.</summary>
    bool UsesTransaction { get; }

    /// <summary>Called when the function requests its database transaction.</summary>
    /// <exception cref="InvocationRefusedException">
    /// The function is not atomic: it commits each write immediately.
    /// </exception>
    void DemandTransaction();

    /// <summary>
    /// Adds the transaction to the commit of the invocation. Called after the function has ended.
    /// </summary>
    /// <param name="transaction">Database transaction of the function.</param>
    /// <param name="release">
    /// Releases the services of the invocation, including the transaction. Called after the commit.
    /// </param>
    void Join(ISharedTransaction transaction, Func<ValueTask> release);
}
