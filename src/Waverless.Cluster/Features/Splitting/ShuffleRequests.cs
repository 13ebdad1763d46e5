using System.Collections.Concurrent;
using Google.Protobuf;
using Waverless.Apps;
using Waverless.Cluster.Membership;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Messaging;
using Waverless.Splitting;

namespace Waverless.Cluster.Splitting;

/// <summary>Sends and handles the requests for the scratch files of split runs. Thread-safe.</summary>
internal sealed class ShuffleRequests(
    ClusterConnection connection,
    NodeShuffle shuffle,
    TimeProvider time
) : IShufflePeers
{
    /// <summary>Time for which runs wait for a node that is down if others serve its data.</summary>
    public static readonly TimeSpan AbsenceTimeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<NodeId, long> _absentSince = new();

    private TimeSpan RequestTimeout => connection.Peers.Deadlines.RequestTimeout;

    public void Serve(PeerRequests requests)
    {
        shuffle.Peers = this;
        connection.Members.Changed += ForgetPresent;
        requests.OnRequest(
            ClusterMessages.ReadShare,
            ReadShareRequest.Parser,
            (_, request, _, _) => ServeReadAsync(request)
        );
        requests.OnRequest(
            ClusterMessages.DeleteShares,
            DeleteSharesRequest.Parser,
            (_, request, _, _) => ServeDeleteAsync(request.Group)
        );
    }

    public async Task<SharePage> ReadAsync(NodeId node, ShareRequest request)
    {
        if (!IsPresent(node))
        {
            return new() { Error = "The node is down." };
        }

        var files = request.Files.Select(file => new ReadShareRequest.Types.File
        {
            Name = file.Name,
            Table = file.Table,
            Checksum = file.Checksum,
        });
        var response = await connection.Peers.RequestAsync(
            node,
            ClusterMessages.ReadShare,
            new ReadShareRequest
            {
                Group = request.Group,
                Share = request.Share,
                Files = { files },
                FirstBlock = request.FirstBlock,
                BytesMax = request.BytesMax,
            },
            ReadShareReply.Parser,
            RequestTimeout + ClusterDeadlines.TimeToSend(request.BytesMax),
            connection.Stopping
        );
        if (response.Reply is not { } reply)
        {
            return new() { Error = response.Error?.Message ?? response.Refusal?.Message ?? "" };
        }

        return new()
        {
            Bytes = reply.Content.Memory,
            Ends = [.. reply.Ends],
            NextBlock = reply.NextBlock,
            Lost = [.. reply.Lost],
        };
    }

    // Without a database, a run needs the node's partitions anyway, and the files return with them.
    public bool IsGone(NodeId node) =>
        !IsPresent(node)
        && time.GetElapsedTime(_absentSince.GetOrAdd(node, time.GetTimestamp())) >= AbsenceTimeout
        && (connection.HasFailover || connection.Owners.Map.ShardCountOf(node) == 0);

    public Task DeleteAsync(string token) =>
        Task.WhenAll(
            from member in connection.Members.Current.Members
            where member.IsPresent && member.Id != connection.Self
            select connection
                .Peers.RequestAsync(
                    member.Id,
                    ClusterMessages.DeleteShares,
                    new DeleteSharesRequest { Group = token },
                    DeleteSharesReply.Parser,
                    RequestTimeout,
                    connection.Stopping
                )
                .AsTask()
        );

    // The names become paths.
    private static bool IsValid(ReadShareRequest request) =>
        SplitKeys.IsName(request.Group)
        && request.Files.All(file => SplitKeys.IsName(file.Name) && file.Table >= 0)
        && request
            is {
                Share: >= 0 and < FunctionGather.SharesMax,
                FirstBlock: >= 0,
                BytesMax: >= 0 and <= ShareRequest.PageBytesMax
            };

    private static TransportReply Malformed() =>
        PeerCodec.Refuse(Refusal.Types.Code.Malformed, "The request names no files of a run.");

    private bool IsPresent(NodeId node) => connection.Members.Current.Find(node)?.IsPresent == true;

    private void ForgetPresent(MembershipView view)
    {
        foreach (var (node, _) in _absentSince)
        {
            if (view.Find(node)?.IsPresent == true)
            {
                _absentSince.TryRemove(node, out _);
            }
        }
    }

    private async ValueTask<TransportReply> ServeReadAsync(ReadShareRequest request)
    {
        if (!IsValid(request))
        {
            return Malformed();
        }

        var files = request.Files.Select(file => new ShuffleFile(
            file.Name,
            file.Table,
            file.Checksum
        ));
        using var page = await shuffle.FetchAsync(
            connection.Self,
            new(request.Group, request.Share, [.. files], request.FirstBlock, request.BytesMax)
        );
        return page.Error is { } error
            ? PeerCodec.Refuse(Refusal.Types.Code.NotReady, error)
            : PeerCodec.Reply(
                new ReadShareReply
                {
                    Content = UnsafeByteOperations.UnsafeWrap(page.Bytes),
                    Ends = { page.Ends },
                    NextBlock = page.NextBlock,
                    Lost = { page.Lost },
                }
            );
    }

    private async ValueTask<TransportReply> ServeDeleteAsync(string group)
    {
        if (!SplitKeys.IsName(group))
        {
            return Malformed();
        }

        // The current thread reads all requests of the other node.
        await Task.Yield();
        shuffle.Sweep.Delete(group);
        return PeerCodec.Reply(new DeleteSharesReply());
    }
}
