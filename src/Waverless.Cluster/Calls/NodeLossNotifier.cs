using Waverless.Cluster.Membership;

namespace Waverless.Cluster.Calls;

/// <summary>
/// Cancels pending requests to a node when that node leaves the cluster or restarts. Without this,
/// a request to a crashed host could wait a long time on an open connection. Thread-safe.
/// </summary>
internal sealed class NodeLossNotifier
{
    private readonly Lock _lock = new();
    private readonly HashSet<NodeWatch> _watches = [];
    private readonly Dictionary<NodeId, ulong> _bootIds = [];

    /// <summary>
    /// Starts to watch a node. The token of the result is cancelled when the node is lost, or when
    /// <paramref name="ct"/> is cancelled.
    /// </summary>
    public NodeWatch Watch(NodeId node, CancellationToken ct)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(ct);
        lock (_lock)
        {
            var waiting = new NodeWatch(this, node, _bootIds.GetValueOrDefault(node), source);
            _watches.Add(waiting);
            return waiting;
        }
    }

    /// <summary>
    /// Applies a new membership view, and cancels the requests to nodes that are gone or have restarted.
    /// </summary>
    public void ApplyView(MembershipView view)
    {
        List<NodeWatch> gone;
        lock (_lock)
        {
            _bootIds.Clear();
            foreach (var member in view.Members.Where(member => member.IsPresent))
            {
                _bootIds[member.Id] = member.Boot;
            }

            // A BootId of 0 means that the target node was unknown when the request began. Such
            // requests are not cancelled.
            gone =
            [
                .. _watches.Where(waiting =>
                    waiting.BootId != 0
                    && _bootIds.GetValueOrDefault(waiting.Node) != waiting.BootId
                ),
            ];
        }

        foreach (var waiting in gone)
        {
            waiting.End();
        }
    }

    /// <summary>
    /// A pending request to another node. The request is cancelled if that node is lost or restarts.
    /// </summary>
    internal sealed class NodeWatch(
        NodeLossNotifier nodeLoss,
        NodeId node,
        ulong life,
        CancellationTokenSource source
    ) : IDisposable
    {
        public NodeId Node => node;

        public ulong BootId => life;

        public CancellationToken Token { get; } = source.Token;

        public void End()
        {
            try
            {
                source.Cancel();
            }
            catch (ObjectDisposedException)
            {
                // The request has already completed and disposed its token source.
            }
        }

        public void Dispose()
        {
            lock (nodeLoss._lock)
            {
                nodeLoss._watches.Remove(this);
            }

            source.Dispose();
        }
    }
}
