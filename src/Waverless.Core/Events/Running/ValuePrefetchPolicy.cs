namespace Waverless.Events;

/// <summary>
/// Decides whether an event that is sent to another node includes the value of its key. Including the
/// value saves a remote read if the function reads the value, and wastes about as much network
/// traffic if it does not. The decision therefore depends on whether the function read earlier
/// values. The counters are not synchronized, because a lost update only causes one value to be sent
/// unnecessarily.
/// </summary>
internal sealed class ValuePrefetchPolicy
{
    /// <summary>
    /// Number of consecutive prefetched values that the function can leave unread. After that, only
    /// one in <see cref="TryEvery"/> events includes its key's value.
    /// </summary>
    public const int UselessMax = 8;

    /// <summary>
    /// Interval, in events, at which a value is still prefetched for a function that has stopped
    /// reading prefetched values. These values reveal when the function starts to read them again.
    /// </summary>
    public const int TryEvery = 64;

    private int _useless;
    private int _passed;

    /// <summary>Returns whether the next event should include its value.</summary>
    public bool IsDue() => _useless < UselessMax || ++_passed % TryEvery == 0;

    /// <summary>Records whether the function read a value that was sent.</summary>
    public void Learn(bool wasOfUse) => _useless = wasOfUse ? 0 : _useless + 1;
}
