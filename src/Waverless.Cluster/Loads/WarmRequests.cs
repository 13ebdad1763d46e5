using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Waverless.Apps;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Peers;
using Waverless.Cluster.Placement;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Scheduling;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Warming;

namespace Waverless.Cluster.Loads;

/// <summary>
/// Sends and handles requests to start an app in advance. A request goes to the node that will run
/// the next app in a call chain. If a request is lost, the only effect is a cold start.
/// </summary>
internal sealed class WarmRequests(
    ChainWarmer chains,
    PeerClient peers,
    PartitionOwners owners,
    IScheduler scheduler,
    Func<ClusterSnapshot> cluster
)
{
    public void Serve(PeerRequests requests)
    {
        chains.FindNode = PlaceOf;
        chains.RequestWarmup = (node, app) =>
            peers.Post(node, ClusterMessages.Warm, new StringValue { Value = app });
        requests.OnPost(ClusterMessages.Warm, HandleAsync);
    }

    private ValueTask HandleAsync(NodeId from, TransportMessage message)
    {
        try
        {
            chains.OnWarmupRequest(StringValue.Parser.ParseFrom(message.Body).Value);
        }
        catch (InvalidProtocolBufferException)
        {
            // A request that is malformed or has another version is ignored.
        }

        return default;
    }

    /// <summary>Predicts which node will run the app. Returns null for the local node.</summary>
    /// <remarks>
    /// If the app uses keys, messages or timers, the method chooses the node that owns partition 0.
    /// Otherwise, the method chooses a node with a warm instance, or asks the scheduler if there is
    /// none.
    /// </remarks>
    private NodeId? PlaceOf(DeployedApp app)
    {
        var home = new PartitionId(app.Manifest.Name, 0);
        var node = app.Functions.Values.Any(function => !function.IsStateless)
            ? owners.OwnerOf(home)
            : WarmOrPicked(app, home);
        return node == owners.Self ? null : node;
    }

    private NodeId WarmOrPicked(DeployedApp app, PartitionId home)
    {
        var view = cluster();
        foreach (var node in view.Nodes)
        {
            if (node.Warm?.InstancesOf(app.Manifest.Name) > 0)
            {
                return node.Id;
            }
        }

        var function = app.Functions.Values.First();
        var asked = new SchedulingRequest(
            function.Address,
            TriggerKind.Rpc,
            home,
            null,
            owners.Self
        )
        {
            Character = function.Character,
            IsPayloadSizeUnknown = true,
        };
        return scheduler.Pick(asked, view) ?? owners.Self;
    }
}
