using Waverless.Apps;
using Waverless.Events;
using Waverless.Invocations;
using Waverless.Runtime;
using Waverless.Simulation;

namespace Waverless.Cluster;

/// <summary>Calls with real threads do not deadlock.</summary>
public sealed class RealThreadsTests
{
    [FullRunFact]
    public async Task Thousands_of_short_cascades_on_real_threads_all_end()
    {
        var apps = new Sim();
        CascadeTests.AddFanOut(apps);
        await using var node = new RealNode(apps, guestThreads: 1);
        await node.StartAsync(apps);

        await Parallel.ForAsync(
            0,
            4_000,
            new ParallelOptions { MaxDegreeOfParallelism = 16 },
            async (i, ct) =>
            {
                var payload = Payload.FromText($"{i} {i % 4}");
                var request = new InvocationRequest("app/begin", payload) { WaitForCascade = true };
                var result = await node.Node.Invoker.InvokeAsync(request, ct);
                Assert.True(result.Cascade?.IsFinished, result.Error);
                Assert.Equal(1 + (2 * (i % 4)), result.Cascade!.Invocations);
            }
        );

        Assert.Equal(0, node.Node.Backlog.Of("app"));
    }

    [FullRunFact]
    public async Task Cascades_of_synchronous_guests_all_end()
    {
        var apps = new Sim();
        apps.Runtime.Traits = new(InstanceKind.Owned, true, CommitMode.Immediate);
        CascadeTests.AddFanOut(apps);
        await using var node = new RealNode(apps, guestThreads: 4);
        await node.StartAsync(apps);

        await Parallel.ForAsync(
            0,
            1_000,
            new ParallelOptions { MaxDegreeOfParallelism = 16 },
            async (i, ct) =>
            {
                var request = new InvocationRequest("app/begin", Payload.FromText($"{i} 2"))
                {
                    WaitForCascade = true,
                };
                var result = await node.Node.Invoker.InvokeAsync(request, ct);
                Assert.True(result.Cascade?.IsFinished, result.Error);
                Assert.Equal(5, result.Cascade!.Invocations);
            }
        );
    }

    [Fact]
    public async Task A_nested_call_fails_as_Overloaded_instead_of_blocking_the_last_guest_thread()
    {
        var apps = new Sim();
        apps.Runtime.Traits = new(InstanceKind.Owned, true, CommitMode.Immediate);
        using var callers = new CountdownEvent(2);
        using var go = new ManualResetEventSlim();
        apps.App("app")
            .Answers(
                "caller",
                f => f.Post(),
                call =>
                {
                    callers.Signal();
                    go.Wait();
                    var callee = FunctionAddress.Parse("app/callee");
                    return ValueTask.FromResult(
                        call.Host.Wait(call.Host.CallAsync(callee, default, null, default))
                    );
                }
            )
            .Answers(
                "callee",
                f => f.Post().Rpc().Concurrency(1),
                _ => ValueTask.FromResult(InvocationResult.Completed())
            );
        await using var node = new RealNode(apps, guestThreads: 2);
        await node.StartAsync(apps);

        var calls = new[] { Call("caller"), Call("caller") };
        callers.Wait();

        // This call uses the only place of the function, but there is no free thread for it.
        var direct = Call("callee");
        go.Set();

        Assert.True((await direct).IsCompleted);
        var responses = await Task.WhenAll(calls);
        Assert.Single(responses, response => response.IsCompleted);
        Assert.Single(responses, response => response.Status == InvocationStatus.Overloaded);

        Task<InvocationResult> Call(string function) =>
            node.Node.Invoker.InvokeAsync(new InvocationRequest($"app/{function}")).AsTask();
    }

    [Fact]
    public async Task Callers_blocked_in_nested_calls_all_finish()
    {
        var apps = new Sim();
        apps.Runtime.Traits = new(InstanceKind.Owned, true, CommitMode.Immediate);
        apps.App("app")
            .Answers(
                "caller",
                f => f.Post().Concurrency(256),
                call =>
                    ValueTask.FromResult(
                        call.Host.Wait(
                            call.Host.CallAsync(
                                FunctionAddress.Parse("app/callee"),
                                call.Invocation.Payload,
                                null,
                                call.Cancellation
                            )
                        )
                    )
            )
            .Answers(
                "callee",
                f => f.Rpc().Concurrency(4).Queue(0),
                call => ValueTask.FromResult(InvocationResult.Completed("done"u8.ToArray()))
            );
        await using var node = new RealNode(apps, guestThreads: 16);
        await node.StartAsync(apps);

        var calls = Enumerable
            .Range(0, 256)
            .Select(_ =>
                node.Node.Invoker.InvokeAsync(new InvocationRequest("app/caller")).AsTask()
            );

        Assert.All(await Task.WhenAll(calls), result => Assert.Equal("done", result.Text));
    }
}
