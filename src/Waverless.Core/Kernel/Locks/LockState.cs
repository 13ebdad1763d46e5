using Waverless.Kv;

namespace Waverless.Locks;

/// <summary>The state of a lock at one moment.</summary>
/// <param name="Name">Name of the lock.</param>
/// <param name="Mode">Mode in which the lock is held.</param>
/// <param name="Holders">Number of holders. Can be greater than 1 for read locks.</param>
/// <param name="Waiting">Number of waiting requests.</param>
/// <param name="DeadlineMs">
/// Time at which the first lease expires, in Unix milliseconds. 0 if unknown.
/// </param>
internal sealed record LockState(
    LockName Name,
    LockMode Mode,
    int Holders,
    int Waiting,
    long DeadlineMs
);
