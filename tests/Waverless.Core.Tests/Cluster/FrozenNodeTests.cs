using System.Buffers;
using System.IO.Pipelines;
using Waverless.Invocations;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Calls to a frozen node, whose machine still accepts connections.</summary>
public sealed class FrozenNodeTests
{
    private readonly ClusterSim _sim = new();

    /// <summary>Maximum duration of a call that was sent before the failure was detected.</summary>
    private TimeSpan Noticed =>
        _sim.Network.SilenceTimeout!.Value + ClusterDeadlines.Default.ReachTimeout;

    [Fact]
    [ExpectsLog(LogId.SuspicionRefuted)]
    public void Calls_to_a_frozen_node_fail_within_one_timeout_for_all_attempts() =>
        Run(
            async (caller, home) =>
            {
                _sim.SetHung(home, isHung: true);
                var (first, took) = await TimeAsync(() => caller.CallAsync("keeper/keep"));
                Assert.Equal(InvocationStatus.NodeLost, first.Status);
                Assert.InRange(took, TimeSpan.Zero, Noticed);
                for (var call = 0; call < 10; call++)
                {
                    var (later, wait) = await TimeAsync(() => caller.CallAsync("keeper/keep"));
                    Assert.Equal(InvocationStatus.Unavailable, later.Status);
                    Assert.InRange(wait, TimeSpan.Zero, ClusterDeadlines.Default.ReachTimeout);
                }

                _sim.SetHung(home, isHung: false);
                await _sim.ConvergedAsync();
                var again = await caller.CallAsync("keeper/keep");
                Assert.True(again.IsCompleted, again.Error);
            }
        );

    [Fact]
    [ExpectsLog(LogId.SuspicionRefuted)]
    public void A_call_with_a_streamed_payload_tries_to_connect_again()
    {
        _sim.App("mirror")
            .Answers(
                "show",
                f => f.Reads("k"),
                async call =>
                {
                    var read = await PayloadReader.ReadAsync(call.Invocation.Payload, 100, default);
                    return InvocationResult.Completed(read.Payload.Bytes.ToArray());
                }
            );
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            var home = _sim.OwnerOf("mirror");
            var caller = _sim.Other(home);
            var payload = Payload.From(PipeReader.Create(new ReadOnlySequence<byte>([1, 2, 3])));

            _sim.SetHung(home, isHung: true);
            var call = caller.On(() =>
                caller
                    .Node.Invoker.InvokeAsync(new InvocationRequest("mirror/show", payload))
                    .AsTask()
            );
            await _sim.Loop.DelayAsync(ClusterDeadlines.Default.ConnectTimeout.TotalSeconds * 1.5);
            _sim.SetHung(home, isHung: false);

            var response = await call;
            Assert.True(response.IsCompleted, response.Error);
            Assert.Equal([1, 2, 3], response.Body.ToArray());
        });
    }

    [Fact]
    public void Reads_and_writes_on_a_frozen_node_fail_as_unavailable_within_the_timeout() =>
        Run(
            async (caller, home) =>
            {
                _sim.SetHung(home, isHung: true);
                for (var read = 0; read < 5; read++)
                {
                    var (failure, took) = await TimeAsync(() =>
                        Assert.ThrowsAsync<Kv.StorageException>(() =>
                            caller.GetAsync("keeper", "k")
                        )
                    );
                    Assert.Equal(Kv.StorageError.Unavailable, failure.Error);
                    Assert.InRange(
                        took,
                        TimeSpan.Zero,
                        read == 0 ? Noticed : ClusterDeadlines.Default.ReachTimeout
                    );
                    var (commit, wait) = await TimeAsync(() => caller.SetAsync("keeper", "k", "v"));
                    Assert.Equal(Kv.CommitRejection.Unavailable, commit.Rejection);
                    Assert.InRange(wait, TimeSpan.Zero, ClusterDeadlines.Default.ReachTimeout);
                }
            }
        );

    [Fact]
    public void A_call_that_may_run_anywhere_avoids_a_frozen_node()
    {
        _sim.Scheduler = new Scheduling.HashScheduler();
        _sim.App("echo").Function("say", null, _ => Task.CompletedTask);
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            Assert.True((await _sim.Nodes[1].CallAsync("echo/say")).IsCompleted);
            var usual = _sim.Attempts[^1].Node;
            _sim.SetHung(usual, isHung: true);
            await _sim.Loop.DelayAsync(2.5);
            var response = await _sim.Other(usual).CallAsync("echo/say");
            Assert.True(response.IsCompleted, response.Error);
            Assert.NotEqual(usual, _sim.Attempts[^1].Node);
        });
    }

    private void Run(Func<ClusterSimNode, uint, Task> story)
    {
        _sim.App("keeper").Function("keep", f => f.Reads("k"), call => call.GetAsync("k"));
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            var home = _sim.OwnerOf("keeper");
            var caller = _sim.Other(home);
            Assert.True((await caller.CallAsync("keeper/keep")).IsCompleted);
            await story(caller, home);
        });
    }

    private async Task<(T Result, TimeSpan Took)> TimeAsync<T>(Func<Task<T>> call)
    {
        var began = _sim.Loop.Clock.Elapsed;
        var result = await call();
        return (result, _sim.Loop.Clock.Elapsed - began);
    }
}
