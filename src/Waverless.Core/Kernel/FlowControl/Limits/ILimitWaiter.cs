namespace Waverless.Flow;

/// <summary>Work that a named limit has refused.</summary>
internal interface ILimitWaiter
{
    /// <summary>
    /// Whether the waiter has work that starts when its function is free. The node keeps a key's credit
    /// only for such work. Called under the limiter's lock, so the getter must take no lock.
    /// </summary>
    bool HasWork => false;

    /// <summary>
    /// Called once per refusal, outside of all locks, when another try can succeed. If the waiter can start
    /// work, it calls <see cref="Limiter.TryAcquire"/> before it returns, until it gets one permit.
    /// </summary>
    void Wake();
}
