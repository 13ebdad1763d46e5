using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>A lock that an invocation holds.</summary>
/// <param name="Id">Id for releasing the lock. Positive and unique within the invocation.</param>
/// <param name="Token">
/// Fencing token. It increases with each holder of the lock, so that external systems can reject
/// requests from a previous holder.
/// </param>
public readonly record struct LockGrant(int Id, Revision Token);
