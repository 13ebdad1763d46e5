using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Messaging;

namespace Waverless.Cluster.Limits;

/// <summary>Carries requests for credit to the owner of the cluster's metadata.</summary>
/// <remarks>The choice of the node affects only progress, because commits fence the ledger.</remarks>
internal sealed class CreditPeers(ClusterConnection cluster, Limiter limiter) : ICreditPeers
{
    private static readonly TimeSpan TimeTimeout = TimeSpan.FromMilliseconds(500);

    public void Serve(PeerRequests requests)
    {
        limiter.Parts.Peers = this;
        requests.OnRequest(ClusterMessages.Credit, LedgerRequest.Parser, GrantAsync);
        requests.OnRequest(
            ClusterMessages.CreditTime,
            LedgerRequest.Parser,
            (_, _, _, _) =>
                new(
                    PeerCodec.Reply(
                        CreditCodec.Encode(new CreditReply(limiter.EstimateLedgerTime(), []))
                    )
                )
        );
        requests.OnPost(
            ClusterMessages.CreditRecall,
            (_, message) =>
            {
                limiter.Recall(
                    LedgerRecall.Parser.ParseFrom(message.Body).Buckets.Select(CreditCodec.Decode)
                );
                return default;
            }
        );
    }

    public async Task<CreditReply> RequestAsync(CreditRequest request)
    {
        foreach (var (index, node) in Candidates().Index())
        {
            if (node == cluster.Self)
            {
                break;
            }

            var message = CreditCodec.Encode(request);
            message.IsForSubstitute = index > 0;
            var response = await cluster.Peers.RequestAsync(
                node,
                ClusterMessages.Credit,
                message,
                LedgerReply.Parser,
                CreditTimes.RequestTimeout,
                cluster.Stopping
            );
            if (response.Reply is { } reply)
            {
                return CreditCodec.Decode(reply);
            }

            // An older version refuses the unknown kind of request as malformed.
            if (response.Refusal?.Code != Refusal.Types.Code.Malformed)
            {
                var reason = response.Refusal?.Message ?? response.Error?.Message;
                throw new StorageException(
                    StorageError.Unavailable,
                    $"Node {node} has granted no credit: {reason}"
                );
            }
        }

        var granting = limiter.Ledger.RequestAsync(request with { Node = cluster.Self.Value });
        await granting.WithinAsync(CreditTimes.RequestTimeout, limiter.Parts.Time);
        return await granting;
    }

    public async Task<LedgerTime[]> ReadTimesAsync() =>
        await Candidates()
            .Union(cluster.Parts.Nodes.Select(node => node.Id))
            .Where(node => node != cluster.Self)
            .Select(async node =>
            {
                var response = await cluster.Peers.RequestAsync(
                    node,
                    ClusterMessages.CreditTime,
                    new LedgerRequest(),
                    LedgerReply.Parser,
                    TimeTimeout,
                    cluster.Stopping
                );
                return response.Reply is { } reply ? CreditCodec.Decode(reply).Time : default;
            })
            .AllEndedAsync();

    public void Recall(uint node, IReadOnlyList<BucketId> buckets)
    {
        if (node == cluster.Self.Value)
        {
            limiter.Recall(buckets);
            return;
        }

        var message = new LedgerRecall { Buckets = { buckets.Select(CreditCodec.Encode) } };
        cluster.Peers.Post(new NodeId(node), ClusterMessages.CreditRecall, message);
    }

    private IEnumerable<NodeId> Candidates()
    {
        var owner = cluster.Owners.Coordinator;
        yield return owner;
        var others = cluster.Members.Current.Members.Where(member =>
            member.IsPresent && member.Id != owner
        );
        foreach (var member in others.OrderBy(member => member.Id.Value))
        {
            yield return member.Id;
        }
    }

    private async ValueTask<TransportReply> GrantAsync(
        NodeId from,
        LedgerRequest request,
        TimeSpan? timeout,
        CancellationToken ct
    )
    {
        if (!request.IsForSubstitute && cluster.Owners.Coordinator != cluster.Self)
        {
            return PeerCodec.Refuse(
                Refusal.Types.Code.NotReady,
                "The node does not own the metadata."
            );
        }

        try
        {
            var reply = await limiter.Ledger.RequestAsync(CreditCodec.Decode(request, from));
            return PeerCodec.Reply(CreditCodec.Encode(reply));
        }
        catch (StorageException failure)
        {
            return PeerCodec.Refuse(Refusal.Types.Code.NotReady, failure.Message);
        }
    }
}
