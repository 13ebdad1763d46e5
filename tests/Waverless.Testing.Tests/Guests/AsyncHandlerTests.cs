using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Testing.Guests;

/// <summary>Tests the export and the reads of the package <c>waverless:platform-async</c>.</summary>
public sealed class AsyncHandlerTests
{
    private const string Commands = "call:net/echo:a sleep:1000 call:net/echo:b";

    [Fact]
    public async Task Messages_jobs_keys_and_timers_start_the_handler()
    {
        await using var node = await AsyncNode.StartAsync(
            """  changed: {calls: [net/echo], kvs: {"e_{}": [get]}, condition: {kv_set: 0}}"""
        );
        var services = node.Host.Services;
        var jobs = services.GetRequiredService<IJobs>();
        var timer = new NamedTimer("once", "run", FunctionTimer.Once(node.Host.Time.GetUtcNow()))
        {
            Payload = System.Text.Encoding.UTF8.GetBytes(Commands),
        };

        await node.Store.EnqueueTextAsync("run", Commands);
        var job = await jobs.EnqueueAsync("guest/run", timer.Payload);
        await node.Store.SetTextAsync("e_1", Commands);
        await node.Store.CommitAsync(new KvBatch().SetTimer(timer));
        await node.Host.AdvanceAsync(TimeSpan.FromSeconds(5));

        var runs = node.Host.Invocations.Where(run => run.Function.App == "guest").ToList();
        Assert.Equal(
            [TriggerKind.KeySet, TriggerKind.Message, TriggerKind.Message, TriggerKind.Timer],
            runs.Select(run => run.Trigger).Order()
        );
        Assert.All(runs, run => Assert.Equal("a,b", run.Result.Text));
        Assert.Equal("a,b", (await jobs.FindAsync(job))?.Result?.Text);
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public async Task A_failure_in_a_batch_discards_only_the_writes_of_its_event()
    {
        await using var node = await AsyncNode.StartAsync(
            """  many: {messages: , kvs: {"k_{}": [get, set]}, batch: {events: 3, within: 1s}}"""
        );

        await node.Store.EnqueueTextAsync("many", "get:k_a sleep:10 wait set:k_a:1");
        await node.Store.EnqueueTextAsync("many", "set:k_b:2 sleep:10 wait fail");
        await node.Store.EnqueueTextAsync("many", "call:run:sleep:10 wait set:k_c:3");
        var failure = await Assert.ThrowsAsync<FailedEventsException>(() =>
            node.Host.AdvanceAsync(TimeSpan.FromSeconds(2))
        );

        Assert.Single(failure.DeadLetters);
        Assert.Equal("1,none,3", await node.RunAsync("get:k_a get:k_b get:k_c"));
    }

    [Theory]
    [InlineData("commit: atomic")]
    [InlineData("commit: immediate")]
    public async Task Reads_see_earlier_writes_and_the_content_of_blobs(string settings)
    {
        await using var node = await AsyncNode.StartAsync(settings);
        await using var writer = await node.Store.OpenBlobWriteAsync("k_b");
        await writer.WriteAsync("blob"u8.ToArray());
        await node.Store.CommitAsync(new KvBatch().SetBlob(await writer.CompleteAsync()));

        var text = await node.RunAsync(
            "get:k_a set:k_a:1 get:k_a get:k_b many:k_b:k_c scan:k_ get:other"
        );

        var denied = AsyncNode.Error(InvocationStatus.PermissionDenied);
        Assert.Equal($"none,1,blob,blob+none,1+blob,{denied}", text);
    }

    [Theory]
    [InlineData("get:k_a", "new")]
    [InlineData("many:k_a:k_c", "new+none")]
    [InlineData("scan:k_a", "new")]
    public async Task A_conflict_runs_the_guest_again_without_repeating_its_calls(
        string read,
        string expected
    )
    {
        await using var node = await AsyncNode.StartAsync();

        var running = node.RunAsync($"{read} call:net/gate:a call:net/gate:b wait set:k_b:1");
        await node.UntilArrivedAsync(calls: 2);
        await node.Store.SetTextAsync("k_a", "new");
        await node.OpenAfterAsync(calls: 2);

        Assert.Equal($"{expected},a,b", await running);
        Assert.Equal(2, node.Arrived);
        Assert.Equal("1", await node.Store.GetTextAsync("k_b"));
    }

    [Theory]
    [ExpectsLog(LogId.FunctionOutput)]
    [InlineData("fail", InvocationStatus.Failed)]
    [InlineData("trap", InvocationStatus.Trapped)]
    public async Task A_failure_after_a_wait_discards_the_writes(
        string end,
        InvocationStatus expected
    )
    {
        await using var node = await AsyncNode.StartAsync();

        var result = await node.TryAsync($"set:k_a:1 call:net/echo:a wait call:net/gate:b {end}");

        Assert.Equal(expected, result.Status);
        Assert.Null(await node.Store.GetTextAsync("k_a"));
    }
}
