using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>Functions that wait for a set of keys, together with other features.</summary>
public sealed class AllKeysTriggerTests
{
    private static KvBatch Both => new KvBatch().Set("a_1", ""u8).Set("b_1", ""u8);

    [Fact]
    public async Task Concurrent_writers_complete_each_set_once_in_its_partition()
    {
        await using var host = await StartAsync(
            (string job) => job,
            f => f.OnAllParts("p_{job}_{n}", 50).PartitionBy("job")
        );

        await Parallel.ForAsync(
            0,
            1_000,
            async (i, ct) => await host.Store("app").SetTextAsync($"p_{i % 10}_{i / 20}", "", ct)
        );
        await host.RunUntilIdleAsync();

        Assert.Equal(
            "0123456789",
            string.Concat(host.Invocations.Select(call => call.Result.Text).Order())
        );
    }

    [Theory]
    [InlineData(CommitMode.Atomic)]
    [InlineData(CommitMode.Immediate)]
    public async Task A_function_that_deletes_its_keys_runs_for_the_next_set(CommitMode mode)
    {
        await using var host = await StartAsync(
            async (FunctionContext context) =>
            {
                await context.DeleteAsync("a_1");
                await context.DeleteAsync("b_1");
            },
            f => f.OnAllKeys("a_{}", "b_{}").Deletes("{}_1").Commit(mode)
        );

        for (var round = 1; round <= 3; round++)
        {
            await host.Store("app").SetTextAsync("a_1", "");
            await host.Store("app").SetTextAsync("b_1", "");
            await host.RunUntilIdleAsync();
            Assert.Equal(round, host.Invocations.Count);
            Assert.Null(await host.Store("app").GetAsync("a_1"));
        }
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionThrew, LogId.DeadLetter)]
    public async Task A_failed_run_is_repeated_by_the_replay_of_its_dead_letter_and_not_by_a_write()
    {
        var runs = 0;
        await using var host = await StartAsync(
            () => ++runs == 1 ? throw new IOException("no connection") : "done",
            f => f.OnAllKeys("a_{}", "b_{}").Retry(attempts: 1)
        );
        await host.Store("app").CommitAsync(Both);
        await Assert.ThrowsAsync<FailedEventsException>(() => host.RunUntilIdleAsync());
        await host.Store("app").CommitAsync(Both);
        await host.RunUntilIdleAsync();
        Assert.Equal(1, runs);

        Assert.Equal(1, await host.DeadLetters.ReplayAllAsync(new()));
        await host.RunUntilIdleAsync();

        Assert.Equal(2, runs);
    }

    [Fact]
    public async Task A_set_starts_a_workflow_and_a_function_with_batches()
    {
        var (flow, batched) = ("", 0);
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddWorkflow(
                    "app/flow",
                    (WorkflowContext _, string key) => Task.FromResult(flow = key),
                    f => f.OnAllKeys("a_{}", "b_{}")
                )
                .AddFunction(
                    "app/batch",
                    (FunctionContext context) => batched += context.Events.Count,
                    f => f.OnAllKeys("a_{}", "b_{}").Batch(10, TimeSpan.FromSeconds(1))
                )
        );

        await host.Store("app").CommitAsync(Both.Set("a_2", ""u8));
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal(("a_1", 1), (flow, batched));
    }

    [Theory]
    [InlineData("-1")]
    [InlineData("2.5")]
    [InlineData("three")]
    [InlineData("2147483648")]
    public async Task A_write_of_an_invalid_count_fails_with_the_reason(string count)
    {
        await using var host = await StartAsync(
            async (string text, FunctionContext context) =>
            {
                await context.SetTextAsync("n", text);
            },
            f => f.OnAllParts("p_{}", "n").Writes("n").Rpc()
        );

        var result = await host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("app/f", Payload.FromText(count)));

        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("'n' must contain the number of parts", result.Error);
    }

    private static Task<WaverlessTestHost> StartAsync(
        Delegate code,
        Action<FunctionBuilder> configure
    ) => WaverlessTestHost.StartAsync(waverless => waverless.AddFunction("app/f", code, configure));
}
