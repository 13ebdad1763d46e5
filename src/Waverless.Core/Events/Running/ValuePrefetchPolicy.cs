namespace Waverless.Events;

/// <summary>
/// Decides whether an event that is sent to another node includes the value of its key. The
/// decision depends on whether the function read the values that were sent before: an unread value
/// costs the network about as much as a read value saves. Updates are deliberately not
/// synchronized, because a lost update causes at most one unnecessary value.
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
