using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;
using Waverless.Hosting;
using Waverless.Runtime;
using Waverless.Storage;

namespace Waverless.EndToEnd.Components;

/// <summary>Runs the guest <c>platform_async</c> for HTTP requests.</summary>
public sealed class AsyncPlatformTests : IAsyncLifetime
{
    private const string Manifest = """
        fns:
          run: {http.post: {call: indirect}, rpc: , calls: [net/gate], kvs: {"k_{}": [get, set]}}
          brief: {http.post: {call: indirect}, calls: [net/gate], limits: {timeout: 100ms}}

        """;

    private readonly TaskCompletionSource _opened = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private LiveNode _node = null!;
    private int _waiting;

    public async ValueTask InitializeAsync()
    {
        _node = await LiveNode.StartAsync(waverless =>
            waverless.AddFunction("net/gate", PassAsync, f => f.Rpc())
        );
        await _node.DeployAsync("guest", Zip.App(Manifest, TestApps.Wasm("platform_async")));
    }

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Waiting_guests_outlast_a_deployment_and_run_again_after_conflicts()
    {
        var requests = Enumerable
            .Range(0, 10)
            .Select(_ =>
                _node.TextAsync(
                    "guest/run",
                    "get:k_a call:net/gate:a call:run:call:net/gate:b wait set:k_a:1"
                )
            )
            .ToList();
        await UntilWaitingAsync(calls: 20);

        var next = Zip.App(
            Manifest + "  added: {http.post: {call: indirect}}",
            TestApps.Wasm("platform_async")
        );
        var deployment = _node.DeployAsync("guest", next);
        await _node.UntilAsync(200, "guest/added", "get:k_a");
        _opened.SetResult();
        await deployment;

        var responses = await Task.WhenAll(requests);
        Assert.Equal([.. Enumerable.Repeat("1,a,b", 9), "none,a,b"], responses.Order());
    }

    [Fact]
    public async Task A_drain_waits_for_a_guest_and_admits_its_later_calls()
    {
        var wasm = TestApps.Wasm("platform_async");
        await _node.DeployAsync("guest", Zip.App(Manifest + "drain: 30s", wasm));
        var request = _node.TextAsync("guest/run", "call:net/gate:a wait call:run:set:k_a:1");
        await UntilWaitingAsync(calls: 1);

        var deployment = _node.DeployAsync("guest", Zip.App(Manifest, wasm));
        Task<string> held;
        do
        {
            // The drain has begun when a new request waits.
            held = _node.TextAsync("guest/run", "get:k_b");
        } while (await Task.WhenAny(held, Task.Delay(200)) == held);

        Assert.False(deployment.IsCompleted);
        _opened.SetResult();
        await deployment;

        Assert.Equal("a,", await request);
        Assert.Equal("none", await held);
        Assert.Equal("1", await _node.TextAsync("guest/run", "get:k_a"));
    }

    [Fact]
    public async Task A_disconnect_or_the_deadline_ends_the_calls_of_a_waiting_guest()
    {
        using var caller = new CancellationTokenSource();
        using var commands = new StringContent("set:k_a:1 call:net/gate:a call:net/gate:b");
        var request = _node.Client.PostAsync("/guest/run", commands, caller.Token);
        await UntilWaitingAsync(calls: 2);

        await caller.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => request);
        using var late = await _node.CallAsync("guest/brief", "call:net/gate:a sleep:60000");

        await UntilWaitingAsync(calls: 0);
        Assert.Equal(HttpStatusCode.GatewayTimeout, late.StatusCode);
        Assert.Equal("none", await _node.TextAsync("guest/run", "get:k_a"));
    }

    [Fact]
    public async Task The_holder_of_a_lock_continues_while_its_waiters_occupy_all_threads()
    {
        await using var node = await LiveNode.StartAsync(waverless =>
            waverless.Services.Configure<WaverlessOptions>(options =>
            {
                options.GuestThreadsMax = 1;
                options.SpareGuestThreadsMax = 0;
            })
        );
        await node.DeployAsync("guest", Zip.App(Manifest, TestApps.Wasm("platform_async")));

        var responses = await Task.WhenAll(
            Enumerable
                .Range(0, Environment.ProcessorCount + 10)
                .Select(_ => node.TextAsync("guest/run", "lock:k_a sleep:20 wait get:k_a"))
        );

        Assert.All(responses, response => Assert.Equal("none", response));
    }

    [Fact]
    public async Task Runs_of_a_hot_key_on_disk_each_read_the_write_of_the_one_before()
    {
        await using var node = await LiveNode.StartAsync(waverless =>
            waverless.Configure(options => options.Durability = StorageDurability.Disk)
        );
        await node.DeployAsync("guest", Zip.App(Manifest, TestApps.Wasm("platform_async")));
        var written = Enumerable.Range(0, 100).Select(number => $"{number}").ToList();

        var read = await Task.WhenAll(
            written.Select(value =>
                node.TextAsync("guest/run", $"get:k_a sleep:1 wait set:k_a:{value}")
            )
        );
        var last = await node.TextAsync("guest/run", "get:k_a");

        Assert.Equal(written.Append("none").Order(), read.Append(last).Order());
    }

    [Fact]
    public async Task A_large_request_body_arrives_whole() =>
        Assert.Equal(
            new string('x', 500_000),
            await _node.TextAsync("guest/run", $"set:k_a:{new string('x', 500_000)} get:k_a")
        );

    private Task UntilWaitingAsync(int calls) =>
        Eventually.HoldsAsync(() => Volatile.Read(ref _waiting) == calls);

    private async Task<string> PassAsync(FunctionContext context)
    {
        Interlocked.Increment(ref _waiting);
        try
        {
            await _opened.Task.WaitAsync(context.CancellationToken);
            return await context.ReadTextAsync();
        }
        finally
        {
            Interlocked.Decrement(ref _waiting);
        }
    }
}
