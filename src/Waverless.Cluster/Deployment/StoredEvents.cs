using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Cluster.Routing;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Nodes;

namespace Waverless.Cluster.Deployment;

/// <summary>Asks the owners of an app's partitions for events, which only an owner can read.</summary>
internal sealed class StoredEvents
{
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(30);

    private readonly PartitionOwners _owners;
    private readonly PeerClient _peers;
    private readonly AppRemover _remover;

    public StoredEvents(
        PartitionOwners owners,
        PeerClient peers,
        AppRemover remover,
        PeerRequests requests
    )
    {
        (_owners, _peers, _remover) = (owners, peers, remover);
        requests.OnRequest(
            ClusterMessages.HasEvents,
            HasEventsRequest.Parser,
            (_, request, _, _) => ReplyAsync(request.App)
        );
    }

    /// <exception cref="StorageException">An owner is unavailable.</exception>
    public async Task<bool> ExistOnOtherNodesAsync(string app, CancellationToken ct)
    {
        var owners = AppRemover.PartitionsOf(app).Select(partition => _owners.OwnerOf(partition));
        foreach (var owner in owners.Except([_owners.Self]))
        {
            var response = await _peers.RequestAsync(
                owner,
                ClusterMessages.HasEvents,
                new HasEventsRequest { App = app },
                HasEventsReply.Parser,
                ReplyTimeout,
                ct
            );
            ct.ThrowIfCancellationRequested();
            if (response.Reply is { HasEvents: true })
            {
                return true;
            }

            if (response.Reply is null)
            {
                throw new StorageException(
                    StorageError.Unavailable,
                    $"App '{app}' was not removed: its events on node {owner} are unavailable. Try again."
                );
            }
        }

        return false;
    }

    private async ValueTask<TransportReply> ReplyAsync(string app)
    {
        try
        {
            return PeerCodec.Reply(
                new HasEventsReply { HasEvents = await _remover.HasLocalEventsAsync(app) }
            );
        }
        catch (StorageException failure)
        {
            return PeerCodec.Fail(PartitionCodec.Failure(failure));
        }
    }
}
