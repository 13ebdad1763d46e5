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
        var flow = new TraceRef { FairnessKey = named, Priority = priority };
        var trace = flow with { State = "wvf=y;40,wvk=x,", Carried = "a=1" };
        var record = new EventRecord
        {
            Kind = EventKind.Message,
            PartitionKey = partition,
            Trace = trace,
        };
        var bytes = new byte[record.EncodedBytes];
        record.Encode(bytes);
        var timer = new TimerRecord
        {
            Function = "f",
            When = new() { Cron = "* * * * *" },
            PartitionKey = partition,
            Flow = flow,
        };

        var read = EventRecord.Decode(bytes)!;

        Assert.Equal(
            (partition, trace, expected),
            (read.PartitionKey, read.Trace, read.FairnessKey)
        );
        Assert.Equal(timer, TimerRecord.Decode(timer.Encode()));
    }

    [Fact]
    public void The_first_trace_state_entry_contains_only_the_partition_key()
    {
        var flow = new TraceRef { FairnessKey = "acme", Priority = 64 };
        var bytes = new byte[KeyEntry.Bytes("p", flow)];

        KeyEntry.Write(bytes, "p", flow);

        Assert.Equal("wvk=p,wvf=acme;40,"u8, bytes);
    }

    [Fact]
    public void A_call_on_another_node_inherits_from_the_event()
    {
        var (sim, seen) = (new ClusterSim(), default(TraceRef));
        sim.Tag(1, "near");
        sim.Tag(2, "far");
        sim.App("app")
            .Answers("ask", f => f.OnMessage(), async call => await call.CallAsync("app/tell"))
            .On("ask", new FunctionAffinity { Tags = ["near"] })
            .Function(
                "tell",
                f => f.Rpc(),
                call => Task.FromResult(seen = call.Invocation.Inherited)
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
            new TraceRef
            {
                FairnessKey = "acme",
                Priority = 64,
                FollowsEvent = true,
            },
            seen
        );
    }
}
