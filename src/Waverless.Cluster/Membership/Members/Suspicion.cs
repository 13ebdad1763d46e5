namespace Waverless.Cluster.Membership;

/// <summary>
/// Tracks the nodes that suspect that a member has failed. The more nodes suspect the member
/// independently, the sooner the member is marked as down. This is the LHA-Suspicion technique of
/// Lifeguard, an extension of the SWIM protocol.
/// </summary>
internal sealed class Suspicion
{
    private readonly HashSet<NodeId> _by = [];
    private readonly int _confirmationsMax;

    public Suspicion(TimeSpan since, TimeSpan low, TimeSpan high, int sharersMax)
    {
        (Since, MinTimeout, MaxTimeout, _confirmationsMax) = (since, low, high, sharersMax);
    }

    public TimeSpan Since { get; }

    public TimeSpan MinTimeout { get; }

    public TimeSpan MaxTimeout { get; }

    /// <summary>
    /// Time at which the suspected member is declared failed. The more nodes suspect the member, the
    /// earlier this time is.
    /// </summary>
    public TimeSpan Deadline
    {
        get
        {
            if (_confirmationsMax <= 0)
            {
                return Since + MaxTimeout;
            }

            var shared = Math.Log(Math.Max(1, _by.Count)) / Math.Log(_confirmationsMax + 1);
            var lasts = MaxTimeout - (MaxTimeout - MinTimeout) * Math.Min(1, shared);
            return Since + (lasts > MinTimeout ? lasts : MinTimeout);
        }
    }

    /// <summary>
    /// Records that another node also suspects the member. Returns false if that node is already
    /// recorded, or if further nodes cannot shorten the timeout.
    /// </summary>
    public bool Confirm(NodeId by) => _by.Count <= _confirmationsMax && _by.Add(by);
}
