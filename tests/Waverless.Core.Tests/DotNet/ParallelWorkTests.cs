using Microsoft.Extensions.Logging;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>Parallel operations of a function.</summary>
public sealed class ParallelWorkTests
{
    [Fact]
    public async Task A_function_logs_while_a_read_is_under_way()
    {
        await using var bench = new ManagedBench();
        bench.Host.HoldGet = new TaskCompletionSource();
        var result = await RunAsync(
            bench,
            async (FunctionContext c) =>
            {
                var reading = c.GetTextAsync("a").AsTask();
                c.Log(LogLevel.Information, "meanwhile");
                bench.Host.HoldGet.SetResult();
                await reading;
                return "read";
            }
        );

        Assert.Equal("read", result.Text);
        Assert.Equal(["get a", "log Information meanwhile"], bench.Host.Calls);
    }

    [Fact]
    public async Task Nested_calls_run_concurrently()
    {
        await using var bench = new ManagedBench();
        var all = new TaskCompletionSource();
        var running = 0;
        bench.Host.OnCall = async (_, payload, _) =>
        {
            // No call ends before the last one has started.
            if (++running == 3)
            {
                all.SetResult();
            }

            await all.Task;
            return InvocationResult.Completed(payload.Bytes.First.ToArray());
        };
        var result = await RunAsync(
            bench,
            async (FunctionContext c) =>
            {
                var responses = await Task.WhenAll(
                    new[] { "1", "2", "3" }.Select(text =>
                        c.CallAsync("shop/price", Payload.FromText(text)).AsTask()
                    )
                );
                return string.Join(' ', responses.Select(response => response.Text));
            }
        );

        Assert.Equal("1 2 3", result.Text);
    }

    [Fact]
    public async Task Concurrent_reads_and_writes_run_in_call_order()
    {
        await using var bench = new ManagedBench();
        bench.Host.HoldGet = new TaskCompletionSource();
        await RunAsync(
            bench,
            async (FunctionContext c) =>
            {
                var first = c.GetTextAsync("a").AsTask();
                var others = new[]
                {
                    c.SetTextAsync("b", "1").AsTask(),
                    c.DeleteAsync("c").AsTask(),
                    c.SetTextAsync("d", "2").AsTask(),
                    c.GetTextAsync("e").AsTask(),
                };
                Assert.Equal(["get a"], bench.Host.Calls);
                bench.Host.HoldGet.SetResult();
                await Task.WhenAll([first, .. others]);
            }
        );

        var kinds = bench.Host.Calls.Select(call => call.Split(' ')[0]);
        Assert.Equal(["get", "Put", "Delete", "Put", "get"], kinds);
    }

    [Fact]
    public async Task An_operation_still_queued_when_the_invocation_ends_throws()
    {
        await using var bench = new ManagedBench();
        bench.Host.HoldGet = new TaskCompletionSource();
        Task? late = null;
        await bench
            .Add(
                (FunctionContext c) =>
                {
                    _ = c.GetTextAsync("a").AsTask();
                    late = c.GetTextAsync("b").AsTask();
                }
            )
            .LoadAsync();
        var running = bench.InvokeAsync().AsTask();
        bench.Host.HoldGet.SetResult();
        await running;

        await Assert.ThrowsAsync<InvalidOperationException>(() => late!);
        Assert.Equal(["get a"], bench.Host.Calls);
    }

    [Fact]
    public async Task Concurrent_calls_over_the_limit_throw()
    {
        await using var bench = new ManagedBench();
        var response = new TaskCompletionSource<InvocationResult>();
        bench.Host.OnCall = (_, _, _) => new ValueTask<InvocationResult>(response.Task);
        await RunAsync(
            bench,
            async (FunctionContext c) =>
            {
                var calls = Enumerable
                    .Range(0, CallGate.ConcurrentMax)
                    .Select(_ => c.CallAsync("shop/price").AsTask())
                    .ToList();
                var refused = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
                    await c.CallAsync("shop/price")
                );
                response.SetResult(InvocationResult.Completed());
                Assert.Contains(
                    $"at most {CallGate.ConcurrentMax}",
                    refused.Message,
                    StringComparison.Ordinal
                );
                await Task.WhenAll(calls);
                Assert.True((await c.CallAsync("shop/price")).IsCompleted);
            }
        );
    }

    [Fact]
    public async Task Reads_from_concurrent_threads_reach_the_host_one_at_a_time()
    {
        const int Reads = 2_000;
        await using var bench = new ManagedBench();
        var result = await RunAsync(
            bench,
            async (FunctionContext c) =>
            {
                var threads = Enumerable.Range(0, 4).Select(thread => Task.Run(() => Read(thread)));
                await Task.WhenAll(threads);

                async Task Read(int thread)
                {
                    for (var read = 0; read < Reads; read++)
                    {
                        // With concurrent access, the list in the host would lose entries or throw.
                        await c.GetTextAsync($"{thread}");
                    }
                }
            }
        );

        Assert.True(result.IsCompleted, result.Error);
        Assert.Equal(4 * Reads, bench.Host.Calls.Count);
    }

    private static async Task<InvocationResult> RunAsync(ManagedBench bench, Delegate function)
    {
        await bench.Add(function).LoadAsync();
        var result = await bench.InvokeAsync();
        Assert.True(result.IsCompleted, result.Error);
        return result;
    }
}
