using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting;
using Waverless.Invocations;

namespace Waverless.Testing.Guests;

/// <summary>Tests <c>call</c> of the package <c>waverless:platform-async</c>.</summary>
public sealed class AsyncCallTests
{
    private const string Limited = """
          gated: {rpc: , calls: ["*/*"], limits: {concurrency: 1}}
          limited: {rpc: , calls: ["*/*"], limited_by: [one]}
        named_limits: {one: {concurrency: 1}}
        """;

    [Theory]
    [InlineData("net/gate")]
    [InlineData("net/block")]
    [InlineData("old/run:net/gate")]
    [InlineData("run:call:net/gate")]
    [InlineData("run:invoke:net/gate")]
    public async Task Three_calls_run_at_the_same_time(string target)
    {
        await using var node = await AsyncNode.StartAsync();
        await node.DeployAsync("old", "platform_blocking");

        var running = node.RunAsync($"call:{target}:a call:{target}:b call:{target}:c");
        await node.OpenAfterAsync(calls: 3);

        Assert.Equal("a,b,c", await running);
    }

    [Fact]
    public async Task Modules_and_components_sleep_at_the_same_time_on_the_test_clock()
    {
        await using var node = await AsyncNode.StartAsync();
        await node.DeployAsync("module", "conformance", "fns: {nap: {rpc: }}");

        // The payload is a number of nanoseconds: about one second.
        const string Nap = "call:module/nap:;;;;\0\0\0\0";
        var running = node.RunAsync($"{Nap} {Nap} {Nap} call:run:sleep:1000 sleep:1000");
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal(",,,", await running);
    }

    [Theory]
    [InlineData("call:net/gate:a", 20)]
    [InlineData("call:run:call:net/gate:a", 20)]
    [InlineData("call:old/run:net/gate:a", 1)]
    public async Task Waiting_callers_hold_no_thread(string commands, int callers)
    {
        await using var node = await AsyncNode.StartAsync(configure: UseOneThread);
        await node.DeployAsync("old", "platform_blocking");

        var running = Enumerable.Range(0, callers).Select(_ => node.RunAsync(commands)).ToList();
        await node.OpenAfterAsync(callers);

        Assert.All(await Task.WhenAll(running), text => Assert.Equal("a", text));
    }

    [Theory]
    [InlineData("old/run", "guest/run:call:net/gate:a")]
    [InlineData("guest/run", "invoke:run:call:net/gate:a")]
    [InlineData("guest/run", "invoke:old/run:net/gate:a")]
    public async Task A_blocked_caller_lends_its_thread_to_its_callee(string function, string input)
    {
        await using var node = await AsyncNode.StartAsync(configure: UseOneThread);
        await node.DeployAsync("old", "platform_blocking");

        var running = node.RunAsync(input, function);
        await node.OpenAfterAsync(calls: 1);

        Assert.Equal("a", await running);
    }

    [Fact]
    public async Task A_recursion_ends_at_the_depth_limit()
    {
        await using var node = await AsyncNode.StartAsync(configure: UseOneThread);

        Assert.Equal(AsyncNode.Error(InvocationStatus.Overloaded), await node.RunAsync("recurse"));
        Assert.Equal(17, node.Host.Invocations.Of("guest/run").Count);
    }

    [Theory]
    [InlineData("gated")]
    [InlineData("limited")]
    public async Task Calls_wait_for_a_concurrency_limit_without_a_thread(string function)
    {
        await using var node = await AsyncNode.StartAsync(Limited, UseOneThread);
        var call = $"call:{function}:call:net/gate";

        var running = node.RunAsync($"{call}:a {call}:b {call}:c call:run:call:net/gate:d");
        await node.UntilArrivedAsync(calls: 2);
        Assert.Equal("e", await node.RunAsync("call:net/echo:e"));
        Assert.Equal(2, node.Arrived);
        await node.OpenAfterAsync(calls: 2);

        Assert.Equal("a,b,c,d", await running);
    }

    [Fact]
    public async Task A_call_that_waits_for_the_slot_of_its_caller_is_a_deadlock()
    {
        await using var node = await AsyncNode.StartAsync(Limited);

        var running = node.RunAsync("call:gated", "guest/gated");
        while (!running.IsCompleted)
        {
            await node.Host.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        }

        Assert.Equal(AsyncNode.Error(InvocationStatus.Deadlock), await running);
    }

    [Fact]
    public async Task A_cancelled_subtask_cancels_its_call()
    {
        await using var node = await AsyncNode.StartAsync();

        var running = node.RunAsync("call:net/gate:a invoke:run:sleep:1000 cancel sleep:1000");
        await node.UntilArrivedAsync(calls: 1);
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));
        await Eventually.HoldsAsync(() => node.Cancelled == 1);
        Assert.False(running.IsCompleted);
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal("", await running);
    }

    [Fact]
    public async Task Work_after_the_result_belongs_to_the_transaction()
    {
        await using var node = await AsyncNode.StartAsync();

        var running = node.RunAsync("respond call:net/gate:a wait set:k_a:1 exit");
        await node.OpenAfterAsync(calls: 1);
        await running;

        Assert.Equal("1", await node.RunAsync("get:k_a"));
    }

    [Fact]
    public async Task An_invocation_ends_after_the_calls_that_it_has_left_behind()
    {
        await using var node = await AsyncNode.StartAsync();

        var running = node.RunAsync(
            "call:run:call:net/gate:a invoke:run:sleep:1000 set:k_a:1 return"
        );
        await node.UntilArrivedAsync(calls: 1);
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));
        await running;

        Assert.Equal(
            InvocationStatus.Cancelled,
            node.Host.FailedInvocations.Of("guest/run").Single().Result.Status
        );
        Assert.Equal("1", await node.RunAsync("get:k_a"));
    }

    [Theory]
    [InlineData(InvocationStatus.TimedOut)]
    [InlineData(InvocationStatus.Cancelled)]
    public async Task An_interrupted_wait_ends_the_calls_and_discards_the_writes(
        InvocationStatus status
    )
    {
        await using var node = await AsyncNode.StartAsync();
        using var caller = new CancellationTokenSource();

        var running = node.TryAsync(
            "set:k_a:1 call:net/gate:a call:net/gate:b sleep:60000",
            caller.Token
        );
        await node.UntilArrivedAsync(calls: 2);
        await (
            status == InvocationStatus.Cancelled
                ? caller.CancelAsync()
                : node.Host.AdvanceAsync(TimeSpan.FromSeconds(30))
        );

        Assert.Equal(status, (await running).Status);
        await Eventually.HoldsAsync(() => node.Cancelled == 2);
        Assert.Equal("none", await node.RunAsync("get:k_a"));
    }

    [Theory]
    [InlineData("fail:NotFound", InvocationStatus.Failed)]
    [InlineData("fail:BadPayload", InvocationStatus.BadPayload)]
    [InlineData("later", InvocationStatus.Throttled)]
    public async Task A_failure_is_passed_on_as_from_a_synchronous_call(
        string failure,
        InvocationStatus expected
    )
    {
        await using var node = await AsyncNode.StartAsync();

        var single = await node.TryAsync($"invoke:net/{failure} pass");
        var first = await node.TryAsync($"call:net/{failure} wait call:net/fail:TooLarge pass");

        Assert.Equal(expected, single.Status);
        Assert.Equal(
            (single.Status, single.Error, single.RetryAfter),
            (first.Status, first.Error, first.RetryAfter)
        );
    }

    [Theory]
    [InlineData("flood:1000:0", "flood:1:0")]
    [InlineData("flood:15:8388608", "flood:1:8388608")]
    public async Task Calls_in_progress_are_limited(string allowed, string further)
    {
        await using var node = await AsyncNode.StartAsync("commit: immediate");

        var full = await node.RunAsync($"{allowed}:net/gate return");
        var beyond = await node.RunAsync($"{allowed}:net/gate {further}:net/gate return");

        Assert.Equal("", full);
        Assert.Equal(AsyncNode.Error(InvocationStatus.TooLarge), beyond);
    }

    [Fact]
    public async Task A_confined_app_needs_grants_and_calls_itself_one_at_a_time()
    {
        await using var node = await AsyncNode.StartAsync(configure: waverless =>
            waverless.ConfineApps("tenant", allow => allow.Calls("net/gate"))
        );
        await node.DeployAsync(
            "tenant",
            "platform_async",
            "fns: {run: {rpc: , calls: [net/gate]}}"
        );

        var denied = await node.RunAsync("call:net/echo:a", "tenant/run");
        var running = node.RunAsync("call:run:sleep:1000 call:run:sleep:1000", "tenant/run");
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.False(running.IsCompleted);
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(1));
        await running;
        var granted = node.RunAsync("call:net/gate:a call:net/gate:b", "tenant/run");
        await node.OpenAfterAsync(calls: 2);

        Assert.Equal(AsyncNode.Error(InvocationStatus.PermissionDenied), denied);
        Assert.Equal("a,b", await granted);
    }

    private static void UseOneThread(IWaverlessBuilder waverless) =>
        waverless.Configure(options =>
        {
            options.GuestThreadsMax = 1;
            options.SpareGuestThreadsMax = 0;
        });
}
