using System.Buffers;
using System.Text;
using Google.Protobuf;
using Waverless.Cluster.Calls;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Invocations;
using Waverless.Messaging;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Version in which a node runs calls from functions on other nodes.</summary>
public sealed class CallVersionTests
{
    [Fact]
    public void A_call_admitted_before_a_deployment_runs_in_the_old_version()
    {
        var sim = new ClusterSim { Depots = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(1));
            var node = sim.Nodes[sim.OwnerOf("app")];
            var old = node.Node.Catalog.Current.Apps["app"];

            // A running invocation keeps the old version loaded after the deployment.
            Assert.True(old.TryEnter());
            await sim.DeployAsync(sim.Nodes[1], Version(2));
            var requests = new PeerRequests();

            // Simulates a lookup of the version just before the switch.
            new CallRequests(
                node.Node.Invoker,
                node.Node.Execution.Calls,
                new(node.Id),
                _ => old,
                sim.Loop.Clock
            ).Serve(requests);
            var inOld = await node.On(() => AskAsync(requests, old.Version.Hash));
            Assert.False(inOld.OtherVersion);
            Assert.Equal("v1", inOld.Body.ToStringUtf8());

            // The last invocation ends and the old version is unloaded. The caller then runs the
            // function itself.
            old.Leave();
            var late = await node.On(() => AskAsync(requests, old.Version.Hash));
            Assert.True(late.OtherVersion);
            var next = await node.On(() => AskAsync(requests, "another"));
            Assert.True(next.OtherVersion);
            Assert.Equal(0, old.Active);
        });
    }

    private static async Task<CallReply> AskAsync(PeerRequests requests, string version)
    {
        var wire = CallCodec.Encode(
            new InvocationRequest("app/tell", Payload.None) { Trigger = TriggerKind.Rpc },
            null,
            default
        );
        wire.Caller = "app/ask";
        wire.Version = version;
        var body = new ReadOnlySequence<byte>(wire.ToByteArray());
        var message = new TransportMessage(ClusterMessages.Call, body);
        using var reply = await requests.OnRequestAsync(new NodeId(9), message, default);
        var response = PeerCodec.Decode(reply.Body, CallReply.Parser);
        return response.Reply ?? throw new InvalidOperationException(response.Refusal?.Message);
    }

    private static TestApp Version(int version) =>
        new TestApp("app").Answers(
            "tell",
            f => f.Rpc().Reads("k_{}").Reads("version-" + version),
            _ =>
                ValueTask.FromResult(
                    InvocationResult.Completed(Encoding.UTF8.GetBytes("v" + version))
                )
        );
}
