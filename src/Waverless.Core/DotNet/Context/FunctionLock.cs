using Waverless.Invocations;
using Waverless.Kv;

namespace Waverless.Runtime;

/// <summary>
/// A lock held by a function. The lock is released when it is disposed or when the invocation ends.
/// Not thread-safe.
/// </summary>
public sealed class FunctionLock : IDisposable
{
    private FunctionContext? _context;

    internal FunctionLock(FunctionContext context, LockGrant grant)
    {
        _context = context;
        Id = grant.Id;
        Token = grant.Token;
    }

    /// <summary>
    /// Fencing token, which increases with each new holder of the lock. An external system can
    /// store the highest token it has seen and reject requests with a lower one.
    /// </summary>
    public Revision Token { get; }

    internal int Id { get; }

    /// <summary>Releases the lock.</summary>
    public void Dispose()
    {
        var holder = _context;
        _context = null;
        holder?.Unlock(Id);
    }
}
