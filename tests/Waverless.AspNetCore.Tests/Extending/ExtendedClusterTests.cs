using System.Collections.Concurrent;
using System.IO.Pipelines;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scheduling;
using static Waverless.AspNetCore.Extending.OwnRuntime;

namespace Waverless.AspNetCore.Extending;

public sealed class ExtendedClusterTests
{
    private const string Functions = """
        scheduler: own
        fns:
          f: {http.post: {call: indirect}, rpc: }
          outer: {rpc: }
          direct: {http.post: {call: direct}}
          on2: {messages: , affinity: {nodes: "2,9"}}
          on3: {messages: , affinity: {nodes: "3,9"}}
        """;

    private readonly Recorder _scheduler = new();

    [Fact]
    [ExpectsLog(LogId.EventFailed)]
    public async Task A_scheduler_gets_the_payload_size_on_every_path()
    {
        await using var cluster = await StartAsync();
        var (master, client) = (cluster.ServicesOf(1), cluster.Clients[0]);

        await CallAsync(master, "f", Payload.From(new byte[11]));
        await CallAsync(master, "f", Payload.From(PipeReader.Create(new MemoryStream([1]))));
        await CallAsync(master, "outer");
        await client.PostAsync("/app/f", new ByteArrayContent(new byte[13]));
        await client.PostAsync("/app/f", new ByteArrayContent(new byte[100_000]));
        await client.PostAsync("/app/direct", new ByteArrayContent(new byte[14]));

        // Whichever worker owns the partition, one of the messages must run on the other.
        await master
            .GetRequiredKeyedService<IKvStore>("app")
            .CommitAsync(new KvBatch().Enqueue("on2", new byte[15]).Enqueue("on3", new byte[15]));

        await Eventually.HoldsAsync(() => _scheduler.Seen.Contains("Message 15"));
        Assert.Superset(
            new HashSet<string>
            {
                "Host 11",
                "Host unknown",
                "Host 0",
                "Rpc 12",
                "Http 13",
                "Http 100000",
                "Http 14",
            },
            _scheduler.Seen.ToHashSet()
        );
    }

    [Fact]
    [ExpectsLog(LogId.ExtensionFailed)]
    public async Task A_faulty_scheduler_fails_no_call_and_shows_in_health()
    {
        await using var cluster = await StartAsync();
        var master = cluster.ServicesOf(1);
        Assert.DoesNotContain("scheduler", HealthOf(master));

        _scheduler.Choice = () => throw new IOException();
        Assert.Equal("ok", (await CallAsync(master)).Text);
        Assert.Contains("The scheduler 'own' failed: Pick threw IOException", HealthOf(master));

        _scheduler.Choice = () => new NodeId(1);
        Assert.Equal("ok", (await CallAsync(master)).Text);
        Assert.Contains("Pick returned node 1", HealthOf(master));
    }

    [Fact]
    [ExpectsLog(LogId.UploadRejected)]
    public async Task A_node_without_the_runtime_rejects_the_deployment()
    {
        var nodes = 0;
        await using var cluster = await WebCluster.StartAsync(
            2,
            w => w.AddRuntime(++nodes == 1 ? new OwnRuntime() : new FakeJarRuntime())
        );
        await WaitForWorkersAsync(cluster);

        Assert.Matches(
            "node 2: .*No runtime on this node can run 'app.own'",
            await UploadAsync(cluster.Clients[0], Package())
        );
    }

    private static Task WaitForWorkersAsync(WebCluster cluster) =>
        Eventually.HoldsAsync(() =>
            Enumerable
                .Range(1, cluster.Clients.Count)
                .All(id =>
                    cluster.ServicesOf(id).GetRequiredService<Nodes.Node>().Cluster
                        is { DataAlert: null } member
                    && member.View.Nodes.Length == cluster.Clients.Count - 1
                )
        );

    private async Task<WebCluster> StartAsync()
    {
        var runtime = new OwnRuntime
        {
            Traits = Usual with { ServesHttp = true },
            Run = (call, host) =>
                call.Function.Name == "outer"
                    ? host.CallAsync(new("app", "f"), Payload.From(new byte[12]), null, default)
                    : new(Say("ok")),
        };
        var cluster = await WebCluster.StartAsync(
            3,
            w => w.AddRuntime(runtime).AddScheduler(_scheduler)
        );
        await WaitForWorkersAsync(cluster);
        Assert.Null(await UploadAsync(cluster.Clients[0], Package(Functions)));
        return cluster;
    }

    private sealed class Recorder : IScheduler
    {
        public string Name => "own";

        public ConcurrentQueue<string> Seen { get; } = [];

        public Func<NodeId?> Choice { get; set; } = () => null;

        public NodeId? Pick(in SchedulingRequest request, ClusterSnapshot cluster)
        {
            var size = request.IsPayloadSizeUnknown ? "unknown" : $"{request.PayloadBytes}";
            Seen.Enqueue($"{request.Trigger} {size}");
            return Choice();
        }
    }
}
