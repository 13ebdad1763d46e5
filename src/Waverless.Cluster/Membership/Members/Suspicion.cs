namespace Waverless.Cluster.Membership;

/// <summary>
/// Tracks the nodes that suspect that a member has failed. The more nodes suspect the member
/// independently, the sooner the member is marked as down. This is the LHA-Suspicion technique of
/// Lifeguard, an extension of the SWIM protocol.
/// </summary>
internal sealed class Suspicion
{
    private readonly HashSet<NodeId> _by = [];
    private readonly int _sharersMax;

    public Suspicion(TimeSpan since, TimeSpan low, TimeSpan high, int sharersMax)
    {
        (Since, Low, High, _sharersMax) = (since, low, high, sharersMax);
    }

    public TimeSpan Since { get; }

    public TimeSpan Low { get; }

    public TimeSpan High { get; }

    /// <summary>
    /// Time at which the suspected member is declared failed. The more nodes suspect the member, the
    /// earlier this time is.
    /// </summary>
    public TimeSpan Ends
    {
        get
        {
            if (_sharersMax <= 0)
            {
                return Since + High;
            }

            var shared = Math.Log(Math.Max(1, _by.Count)) / Math.Log(_sharersMax + 1);
            var lasts = High - (High - Low) * Math.Min(1, shared);
            return Since + (lasts > Low ? lasts : Low);
        }
    }

    /// <summary>
    /// Records that another node also suspects the member. Returns false if that node is already
    /// recorded, or if further nodes cannot shorten the timeout.
    /// </summary>
    public bool Share(NodeId by) => _by.Count <= _sharersMax && _by.Add(by);
}
