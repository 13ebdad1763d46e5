namespace Waverless.Flow;

/// <summary>Work that a named limit has refused.</summary>
internal interface ILimitWaiter
{
    /// <summary>
    /// Called once per refusal, outside of all locks, when another try can succeed. If the waiter can start
    /// work, it calls <see cref="Limiter.TryAcquire"/> before it returns, until it gets one permit.
    /// </summary>
    void Wake();
}
