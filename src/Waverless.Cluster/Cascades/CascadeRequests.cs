using System.Collections.Concurrent;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Events;
using Waverless.Messaging;

namespace Waverless.Cluster.Cascades;

/// <summary>
/// Receives reports from other nodes about cascades that callers on this node wait for. A cascade
/// consists of all events that a call causes, directly or indirectly.
/// </summary>
internal sealed class CascadeRequests(CascadeRegistry registry)
{
    // The last message received from each node. A node sends its messages one at a time, so a message
    // that is not newer than the last one is a duplicate.
    private readonly ConcurrentDictionary<NodeId, SenderState> _senders = new();

    public void Serve(PeerRequests requests) =>
        requests.OnRequest(ClusterMessages.Cascade, Messages.Wire.CascadeNews.Parser, HandleAsync);

    private ValueTask<TransportReply> HandleAsync(
        NodeId from,
        Messages.Wire.CascadeNews news,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        if (
            _senders.GetOrAdd(from, static _ => new SenderState()).IsNew(news.BootId, news.Sequence)
        )
        {
            foreach (var item in news.Items)
            {
                CascadeCodec.Apply(registry, item);
            }
        }

        return new ValueTask<TransportReply>(PeerCodec.Reply(new CascadeHeard()));
    }

    private sealed class SenderState
    {
        private readonly Lock _lock = new();
        private ulong _bootId;
        private ulong _sequence;

        public bool IsNew(ulong bootId, ulong sequence)
        {
            lock (_lock)
            {
                if (bootId == _bootId && sequence <= _sequence)
                {
                    return false;
                }

                (_bootId, _sequence) = (bootId, sequence);
                return true;
            }
        }
    }
}
