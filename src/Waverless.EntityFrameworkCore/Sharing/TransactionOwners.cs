using Microsoft.EntityFrameworkCore.Storage;
using Waverless.Runtime;
using Waverless.Sql;

namespace Waverless.EntityFrameworkCore.Sharing;

/// <summary>Marks the code whose sends join the transaction of one context.</summary>
/// <remarks>
/// A mark stays in the execution context of the calling method, and passes to the code that it calls. The
/// callers of these methods must therefore not be async methods of this library.
/// </remarks>
internal sealed class TransactionOwners(IHostContext context, IRelationalConnection connection)
{
    private long _lastMark;
    private long _expected;

    // The marks of the method that has begun the latest transaction, and of its caller outside EF Core.
    private long _beginner;
    private long _caller;

    private bool IsOpen =>
        connection.CurrentTransaction is not null
        || ((ITransactionEnlistmentManager)connection).EnlistedTransaction is not null;

    /// <summary>Marks the caller of an EF Core method that may begin a transaction with a level.</summary>
    public void Expect() => _expected = Mark();

    /// <param name="isExpected">Whether <see cref="Expect"/> has just marked the calling code.</param>
    public void OnBeginning(bool isExpected)
    {
        _caller = isExpected ? _expected : 0;
        _beginner = Mark();
    }

    /// <summary>Ends all marks, because the context returns to its pool.</summary>
    public void Reset()
    {
        _beginner = 0;
        _caller = 0;
    }

    /// <summary>Gives every transaction to the operation of an execution strategy, until it ends.</summary>
    public Operation BeginOperation()
    {
        var operation = new Operation();
        HostTransactions.Enclose(new(() => !operation.HasEnded, () => context) { HasBegun = true });
        return operation;
    }

    private long Mark()
    {
        var mark = ++_lastMark;
        HostTransactions.Enclose(
            new(() => (mark == _beginner || mark == _caller) && IsOpen, () => context)
            {
                HasBegun = true,
            }
        );
        return mark;
    }

    internal sealed class Operation : IDisposable
    {
        public bool HasEnded { get; private set; }

        public void Dispose() => HasEnded = true;
    }
}
