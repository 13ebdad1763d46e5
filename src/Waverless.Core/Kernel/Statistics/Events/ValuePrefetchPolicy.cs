namespace Waverless.Events;

/// <summary>
/// Decides whether a key event that is sent to another node includes the key's value. Including the
/// value saves a remote read, but wastes network traffic if the function does not read the value. The
/// decision therefore depends on whether the function has read the values of earlier events.
/// </summary>
/// <remarks>
/// The counters are not synchronized, because a lost update only causes one value to be sent
/// unnecessarily.
/// </remarks>
internal sealed class ValuePrefetchPolicy
{
    /// <summary>
    /// Number of consecutive unread values after which prefetching is reduced to one in
    /// <see cref="ProbeEvery"/> events.
    /// </summary>
    public const int UnreadMax = 8;

    /// <summary>
    /// Number of events between probes. When a function keeps ignoring prefetched values, the policy
    /// sends only an occasional value as a probe. If the function reads a probe, prefetching resumes.
    /// </summary>
    public const int ProbeEvery = 64;

    private int _unread;
    private int _skipped;

    /// <summary>Returns whether the next event should include its value.</summary>
    public bool ShouldPrefetch() => _unread < UnreadMax || ++_skipped % ProbeEvery == 0;

    /// <summary>Records whether the function read a prefetched value.</summary>
    public void RecordUsage(bool wasOfUse) => _unread = wasOfUse ? 0 : _unread + 1;
}
