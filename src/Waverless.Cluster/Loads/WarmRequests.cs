using Google.Protobuf;
using Waverless.Apps;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Scheduling.Warming;

namespace Waverless.Cluster.Loads;

/// <summary>
/// Sends and handles requests to start an app in advance. A request goes to the node that will run
/// the function. If a request is lost, the only effect is a cold start.
/// </summary>
internal sealed class WarmRequests(ChainWarmer chains, PeerClient peers, NodePicker picker)
{
    public void Serve(PeerRequests requests)
    {
        chains.FindNode = (function, reason, partition) =>
            PlaceOf(function, reason, partition) is var node && node != picker.Self ? node : null;
        chains.RequestWarmup = Send;
        requests.OnPost(ClusterMessages.Warm, HandleAsync);
    }

    private void Send(NodeId node, ExpectedCall call) =>
        peers.Post(
            node,
            ClusterMessages.Warm,
            new WarmRequest
            {
                App = call.Function.App,
                Function = call.Function.Function,
                Reason = (uint)call.Reason,
                Cause = call.Cause?.ToString() ?? "",
                Partition = (uint)call.Partition,
                Key = call.Key ?? "",
                Hops = (uint)call.Hops,
                Count = call.Count,
                HoldMs = (uint)Math.Max(0, call.UntilMs - chains.NowMs),
            }
        );

    private ValueTask HandleAsync(NodeId from, TransportMessage message)
    {
        try
        {
            var request = WarmRequest.Parser.ParseFrom(message.Body);
            var reason =
                request.Reason < (uint)WarmReason.IdleTimes ? (WarmReason)request.Reason : default;
            var untilMs = chains.NowMs + Math.Min(request.HoldMs, WarmLimits.HoldMsMax);
            chains.OnWarmupRequest(
                new(new(request.App, request.Function), reason, untilMs)
                {
                    Cause = FunctionAddress.TryParse(request.Cause, out var cause) ? cause : null,
                    Partition = (int)(request.Partition % PartitionId.CountMax),
                    Key = request.Key.Length > 0 ? request.Key : null,
                    Hops = (int)Math.Min(request.Hops, WarmLimits.HopsMax),
                    Count = request.Count > 0 ? request.Count : 1,
                }
            );
        }
        catch (InvalidProtocolBufferException)
        {
            // A request that is malformed or has another version is ignored.
        }

        return default;
    }

    /// <summary>
    /// Predicts the choice of <see cref="CallRouter"/> or <see cref="EventPlacer"/> for a function that
    /// is not busy.
    /// </summary>
    private NodeId PlaceOf(DeployedFunction function, WarmReason reason, int partition)
    {
        var home = new PartitionId(function.Address.App, partition);
        var isFree = reason == WarmReason.Call && function.IsStateless;
        var preferred = isFree ? picker.Self : picker.Owners.OwnerOf(home);
        var choice = picker.Allowed(function);
        if (
            !choice.HasNodes
            || (
                choice.Cluster.IndexOf(preferred) >= 0
                && !(isFree && picker.HasOwnScheduler(function))
            )
        )
        {
            return preferred;
        }

        // A prediction would advance a scheduler that keeps state, such as a round robin.
        if (picker.HasCustomScheduler(function))
        {
            return choice.Cluster.IndexOf(preferred) >= 0 ? preferred : choice.Cluster.Nodes[0].Id;
        }

        var trigger = reason == WarmReason.Call ? TriggerKind.Rpc : TriggerKind.KeySet;
        return picker.Pick(function, trigger, home, null, choice.Cluster);
    }
}
