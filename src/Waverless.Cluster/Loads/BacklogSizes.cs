using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Routing;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Nodes;

namespace Waverless.Cluster.Loads;

/// <summary>Asks nodes for the size of an app's waiting work, which only an owner can read.</summary>
internal static class BacklogSizes
{
    public static void Serve(NodeServices node, PeerRequests requests) =>
        requests.OnRequest(
            ClusterMessages.BacklogSize,
            BacklogSizeRequest.Parser,
            (_, request, _, ct) => ReplyAsync(node, request.App, ct)
        );

    /// <summary>Returns null if the node does not respond.</summary>
    public static async Task<BacklogSize?> MeasureAsync(
        PeerClient peers,
        NodeId other,
        string app,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var response = await peers.RequestAsync(
            other,
            ClusterMessages.BacklogSize,
            new BacklogSizeRequest { App = app },
            BacklogSizeReply.Parser,
            timeout,
            ct
        );
        return response.Reply is { } reply
            ? new BacklogSize(reply.PayloadBytes, reply.ReadBytes)
            : null;
    }

    private static async ValueTask<TransportReply> ReplyAsync(
        NodeServices node,
        string app,
        CancellationToken ct
    )
    {
        try
        {
            var size = await BacklogSize.MeasureAsync(node.Parts.Engine, node.Tasks, app, ct);
            return PeerCodec.Reply(
                new BacklogSizeReply
                {
                    PayloadBytes = size.PayloadBytes,
                    ReadBytes = size.ReadBytes,
                }
            );
        }
        catch (StorageException failure)
        {
            return PeerCodec.Fail(PartitionCodec.Failure(failure));
        }
    }
}
