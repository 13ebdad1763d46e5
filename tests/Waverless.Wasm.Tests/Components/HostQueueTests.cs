using System.Collections.Concurrent;
using System.Text;
using Waverless.Contracts.Runtime;
using Waverless.Invocations;
using Waverless.Wasm.Support;

namespace Waverless.Wasm.Components;

/// <summary>Tests the order of a guest's operations with a host whose first read is slow.</summary>
public sealed class HostQueueTests
{
    [Theory]
    [InlineData("get:a get:b get:c", "1,2,none", "a b c")]
    [InlineData("get:a get:b set:a:3 get:a read:b", "1,2,3,2", "a b a b")]
    [InlineData("get:a get:b read:c", "1,2,none", "a b c")]
    [InlineData("get:a get:b cancel get:c", "1,none,none", "a c")]
    [InlineData("get:a get:b return", "none,none", "a")]
    public async Task Operations_use_the_host_in_the_order_of_their_start(
        string commands,
        string response,
        string reads
    )
    {
        var wasm = Path.Combine(AppContext.BaseDirectory, "guests", "platform_async", "app.wasm");
        await using var app = await WasmApp.LoadManifestAsync(
            await File.ReadAllBytesAsync(wasm),
            "fns: {run: {rpc: }}"
        );
        var keys = new ConcurrentQueue<string>();
        var slow = new TaskCompletionSource();
        var host = new TestHost
        {
            OnGet = key =>
            {
                keys.Enqueue(key);
                return slow.Task;
            },
            Waiting = () => slow.TrySetResult(),
        };
        host["a"] = "1";
        host["b"] = "2";

        // Without a node, the guest runs on this thread until it waits.
        var running = app.InvokeAsync("run", Payload.From(Encoding.UTF8.GetBytes(commands)), host);
        Assert.True(slow.Task.IsCompleted || (keys.Count == 1 && !running.IsCompleted));
        slow.TrySetResult();

        Assert.Equal(response, (await running).Text);
        Assert.Equal(reads, string.Join(' ', keys));
    }
}
