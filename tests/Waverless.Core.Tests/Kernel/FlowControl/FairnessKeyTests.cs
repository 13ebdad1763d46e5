using Waverless.Apps;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Simulation.Clusters;
using Waverless.Timers;

namespace Waverless.Flow;

/// <summary>Fairness keys and priorities in stored records and between nodes.</summary>
public sealed class FairnessKeyTests
{
    [Theory]
    [InlineData(null, null, 128, null)]
    [InlineData(null, null, 64, null)]
    [InlineData("--a-2Eb", null, 128, "a.b")]
    [InlineData("p;1", "ü;,=%41", 192, "ü;,=%41")]
    public void Records_keep_their_keys_whatever_the_trace_state(
        string? partition,
        string? named,
        byte priority,
        string? expected
    )
    {
        var flow = new WorkContext { FairnessKey = named, Priority = priority };
        var trace = flow with
        {
            Trace = new() { State = "wvf=y;40,wvk=x," },
            Baggage = new([(BaggageTag.Scoped, "a=1")]),
        };
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            PartitionKey = partition,
            Context = trace,
        };
        var bytes = new byte[record.EncodedBytes];
        record.Encode(bytes);
        var timer = new TimerRecord
        {
            Function = "f",
            When = new() { Cron = "* * * * *" },
            PartitionKey = partition,
            Context = flow,
        };

        var read = EventRecord.Decode(bytes)!;

        Assert.Equal(
            (partition, trace, expected),
            (read.PartitionKey, read.Context, read.FairnessKey)
        );
        Assert.Equal(timer, TimerRecord.Decode(timer.Encode()));
    }

    [Fact]
    public void A_call_on_another_node_inherits_from_the_event()
    {
        var (sim, seen) = (new ClusterSim(), default(WorkContext));
        sim.Tag(1, "near");
        sim.Tag(2, "far");
        sim.App("app")
            .Answers("ask", f => f.OnMessage(), async call => await call.CallAsync("app/tell"))
            .On("ask", new FunctionAffinity { Tags = ["near"] })
            .Function(
                "tell",
                f => f.Rpc(),
                call => Task.FromResult(seen = call.Invocation.Inherited with { Trace = default })
            )
            .On("tell", new FunctionAffinity { Tags = ["far"] });
        sim.Run(async () =>
        {
            var node = sim.Nodes[3];
            var options = new MessageOptions
            {
                FairnessKey = "acme",
                Priority = MessagePriority.High,
            };
            await sim.ConvergedAsync();
            await node.On(async () => await node.Store("app").EnqueueTextAsync("ask", "", options));
            await sim.DrainedAsync();
        });

        Assert.Equal(
            new WorkContext
            {
                FairnessKey = "acme",
                Priority = 64,
                FollowsEvent = true,
            },
            seen
        );
    }
}
