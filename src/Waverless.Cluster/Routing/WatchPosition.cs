using Waverless.Kv;

namespace Waverless.Cluster.Routing;

/// <summary>
/// Tracks the position of a watch, so that the watch can resume after a move or a lost connection. A
/// watch that stopped in the middle of a commit reads that commit again and skips the delivered
/// changes.
/// </summary>
internal sealed class WatchPosition(Revision after)
{
    private Revision _current;
    private int _delivered;
    private int _seen;

    /// <summary>Revision up to which all changes were delivered.</summary>
    public Revision After { get; private set; } = after;

    /// <summary>Called when the watch starts again at <see cref="After"/>.</summary>
    public void Restart() => _seen = 0;

    /// <summary>
    /// Returns whether a change must be delivered. Returns false if it was delivered before.
    /// </summary>
    public bool TryAdvance(KvChange change)
    {
        if (change.Revision != _current)
        {
            After = _current == default ? After : _current;
            _current = change.Revision;
            _delivered = _seen = 0;
        }

        if (_seen < _delivered)
        {
            _seen++;
            return false;
        }

        _delivered++;
        _seen++;
        return true;
    }
}
