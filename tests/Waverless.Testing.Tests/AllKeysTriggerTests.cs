using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Maintenance;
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

    [Fact]
    public async Task A_set_across_partitions_gathers_what_partitioned_functions_have_written()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "app/square",
                    (int n, string job, FunctionContext context) =>
                        context.SetJsonAsync($"square_{job}_{n}", n * n),
                    f => f.OnSet("in_{job}_{n}").Writes("square_{job}_{n}").PartitionBy("n")
                )
                .AddFunction(
                    "app/add",
                    [AllKeysTrigger(
                        "square_{job}_{n}",
                        CountKey = "count_{job}",
                        AcrossPartitions = true
                    )]
                    [Writes("sum_{job}")]
                    async (string job, FunctionContext context) =>
                    {
                        var sum = 0;
                        for (var n = await context.GetJsonAsync<int>($"count_{job}"); n > 0; n--)
                        {
                            sum += await context.GetJsonAsync<int>($"square_{job}_{n}");
                        }

                        await context.SetJsonAsync($"sum_{job}", sum);
                    }
                )
        );
        var store = host.Store("app");

        for (var n = 1; n <= 100; n++)
        {
            await store.SetTextAsync($"in_a_{n}", "");
        }

        await store.SetTextAsync("count_a", "100");
        await host.RunUntilIdleAsync();

        Assert.Equal("338350", await store.GetTextAsync("sum_a"));
        Assert.Single(host.Invocations, call => call.Function.Function == "add");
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

    [Fact]
    public async Task The_attribute_of_a_lambda_declares_the_set()
    {
        await using var host = await StartAsync(
            [AllKeysTrigger("a_{id}", "b_{id}")]
            (string id) => id,
            _ => { }
        );

        await host.Store("app").CommitAsync(Both);
        await host.RunUntilIdleAsync();

        Assert.Equal("1", Assert.Single(host.Invocations).Result.Text);
        var failure = await Assert.ThrowsAnyAsync<ArgumentException>(() =>
            StartAsync([AllKeysTrigger("p_{}", Count = 0)] () => { }, _ => { })
        );
        Assert.Contains("invalid count", failure.Message);
    }

    [Fact]
    public async Task A_paused_key_is_refused_alone_at_its_quota_and_holds_back_no_shared_set()
    {
        await using var host = await StartAsync(
            (string id) => id,
            f => f.OnAllKeys("a_{id}", "b_{id}").BacklogPerKey(1)
        );
        var acme = FlowTarget.ForApp("app").WithKey("acme");
        await host.Flow.PauseAsync(acme);
        async Task<bool> WriteAsync(string tenant, KvBatch batch)
        {
            batch.FairnessKey = tenant;
            var result = await host.Store("app").CommitAsync(batch);
            await host.RunUntilIdleAsync();
            return result.IsCommitted;
        }

        Assert.True(await WriteAsync("acme", Both.Set("a_2", ""u8)));
        Assert.False(await WriteAsync("acme", new KvBatch().Set("a_3", ""u8)));
        Assert.True(await WriteAsync("acme", new KvBatch().Delete("a_1")));
        Assert.True(await WriteAsync("globex", new KvBatch().Set("b_2", ""u8)));
        Assert.Equal("2", Assert.Single(host.Invocations).Result.Text);

        await host.Flow.ResumeAsync(acme);
        await host.RunUntilIdleAsync();
        Assert.Equal(["2", "1"], host.Invocations.Select(call => call.Result.Text));
    }

    [Fact]
    public async Task Uncounted_changes_are_listed_and_have_a_quota_for_each_key()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .Configure(options => (options.BacklogMax, options.BacklogPerKeyMax) = (2, 2))
                .AddFunction("app/f", () => { }, f => f.OnAllKeys("a_{}", "b_{}"))
        );
        await host.Services.GetRequiredService<ITriggerSwitch>().PauseAsync();

        var accepted = new List<bool>();
        foreach (var tenant in (string[])["acme", "acme", "acme", "globex"])
        {
            var batch = new KvBatch { FairnessKey = tenant }.Set("a_1", ""u8);
            accepted.Add((await host.Store("app").CommitAsync(batch)).IsCommitted);
        }

        Assert.Equal([true, true, false, true], accepted);
        Assert.Equal(3, (await host.Flow.ListWaitingAsync(new("app/(key-sets)"))).Events.Count);
    }

    [Theory]
    [InlineData("to be or not to be", 6)]
    [InlineData(" ", 0)]
    public async Task A_set_starts_the_guest_that_adds_up_each_word_count(string text, int words)
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddApps(Path.Combine(AppContext.BaseDirectory, "word_count"))
        );
        var invoker = host.Services.GetRequiredService<IFunctionInvoker>();

        foreach (var copies in (int[])[60_000, 1])
        {
            var body = Payload.FromText(string.Join(' ', Enumerable.Repeat(text, copies)));
            await invoker.InvokeAsync(new InvocationRequest("word_count/split_file", body));
            await host.RunUntilIdleAsync();
            Assert.Contains(
                $"\"words\":{words * copies},",
                await host.Store("word_count").GetTextAsync("wordcount_total")
            );
        }

        Assert.Equal(2, host.Invocations.Count(call => call.Function.Function == "add_up"));
    }

    private static Task<WaverlessTestHost> StartAsync(
        Delegate code,
        Action<FunctionBuilder> configure
    ) => WaverlessTestHost.StartAsync(waverless => waverless.AddFunction("app/f", code, configure));
}
