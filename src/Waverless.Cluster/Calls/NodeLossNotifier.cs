using Waverless.Cluster.Membership;

namespace Waverless.Cluster.Calls;

/// <summary>
/// Cancels pending requests to a node when that node leaves the cluster or restarts. Without this,
/// a request to a crashed host could wait a long time on an open connection. Thread-safe.
/// </summary>
internal sealed class NodeLossNotifier
{
    private readonly Lock _lock = new();
    private readonly HashSet<Waiting> _waiting = [];
    private readonly Dictionary<NodeId, ulong> _lives = [];

    /// <summary>
    /// Starts to watch a node. The token of the result is cancelled when the node is lost, or when
    /// <paramref name="ct"/> is cancelled.
    /// </summary>
    public Waiting Watch(NodeId node, CancellationToken ct)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(ct);
        lock (_lock)
        {
            var waiting = new Waiting(this, node, _lives.GetValueOrDefault(node), source);
            _waiting.Add(waiting);
            return waiting;
        }
    }

    /// <summary>
    /// Applies a new membership view, and cancels the requests to nodes that are gone or have restarted.
    /// </summary>
    public void Learn(MembershipView view)
    {
        List<Waiting> gone;
        lock (_lock)
        {
            _lives.Clear();
            foreach (var member in view.Members.Where(member => member.IsPresent))
            {
                _lives[member.Id] = member.Boot;
            }

            // Requests whose target node was unknown when they began (Life is 0) are not cancelled.
            gone =
            [
                .. _waiting.Where(waiting =>
                    waiting.Life != 0 && _lives.GetValueOrDefault(waiting.Node) != waiting.Life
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
    internal sealed class Waiting(
        NodeLossNotifier nodeLoss,
        NodeId node,
        ulong life,
        CancellationTokenSource source
    ) : IDisposable
    {
        public NodeId Node => node;

        public ulong Life => life;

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
                nodeLoss._waiting.Remove(this);
            }

            source.Dispose();
        }
    }
}
