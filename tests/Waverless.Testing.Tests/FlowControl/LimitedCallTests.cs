using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Flow;

public sealed class LimitedCallTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private int _runs;

    [Fact]
    public async Task A_stored_response_is_free_and_a_refusal_is_not_stored()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.Rate(2, Minute))
                .AddFunction("app/run", [Limit("api", Cost = 2)] () => ++_runs)
        );

        Assert.Equal("1", (await CallAsync(host, "a")).Text);
        Assert.Equal("1", (await CallAsync(host, "a")).Text);
        var refused = await CallAsync(host, "b");
        Assert.Equal(InvocationStatus.Throttled, refused.Status);
        await host.AdvanceAsync(refused.RetryAfter!.Value);
        Assert.Equal("2", (await CallAsync(host, "b")).Text);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_call_under_its_callers_limit_shares_the_slot_but_not_the_rate(
        bool usesInvoker
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.Concurrency(1).Rate(2, Minute))
                .AddFunction("app/inner", [Limit("api")] () => "done")
                .AddFunction(
                    "app/run",
                    [Limit("api")]
                    async (FunctionContext context, IFunctionInvoker invoker) =>
                        (
                            usesInvoker
                                ? await invoker.InvokeAsync(
                                    new InvocationRequest("app/inner", default)
                                )
                                : await context.CallAsync("app/inner")
                        ).ReadJson<string>()
                )
        );

        Assert.Equal("done", (await CallAsync(host)).Text);
        Assert.Equal(InvocationStatus.Throttled, (await CallAsync(host)).Status);
    }

    [Fact]
    public async Task A_caller_that_uses_up_the_rate_of_its_callee_fails_with_the_fix()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.Rate(1, Minute))
                .AddFunction("app/inner", [Limit("api")] () => "done")
                .AddFunction(
                    "app/run",
                    [Limit("api")]
                    async (FunctionContext context) =>
                        (await context.CallAsync("app/inner")).ReadJson<string>()
                )
        );

        Assert.Contains(
            "either the function or its caller",
            (await CallAsync(host)).Error,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3_600)]
    public async Task Events_whose_calls_wait_or_are_refused_use_no_attempts(int periodSeconds)
    {
        var period = TimeSpan.FromSeconds(periodSeconds);
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.Rate(1, period))
                .ConfigureApp("app", app => app.Defaults(f => f.Timeout(60 * Minute)))
                .AddFunction("app/inner", [Limit("api")] () => Interlocked.Increment(ref _runs))
                .AddFunction(
                    "app/run",
                    async (FunctionContext context) =>
                        (await context.CallAsync("app/inner")).ReadJson<int>(),
                    f => f.OnMessage().Retry(attempts: 1)
                )
        );
        for (var i = 0; i < 3; i++)
        {
            await host.Store("app").EnqueueTextAsync("run", "");
        }

        await host.AdvanceAsync(period / 2);
        Assert.InRange(_runs, 0, 1);
        await Eventually.HoldsAsync(async () =>
        {
            await host.AdvanceAsync(period);
            return host.Invocations.Count == 6;
        });
        Assert.Empty(host.FailedInvocations);
    }

    [Theory]
    [InlineData(1, InvocationStatus.Throttled)]
    [InlineData(2, InvocationStatus.Completed)]
    public async Task A_run_after_a_conflict_counts_against_the_rate(
        int rate,
        InvocationStatus expected
    )
    {
        var (read, written) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.Concurrency(1).Rate(rate, Minute))
                .AddFunction(
                    "app/run",
                    async (FunctionContext context) =>
                    {
                        _runs++;
                        await context.GetTextAsync("count");
                        read.TrySetResult();
                        await written.Task;
                        await context.SetAsync("count", new byte[1]);
                    },
                    f => f.Limit("api").Reads("count").Writes("count")
                )
        );

        var call = CallAsync(host);
        await read.Task;
        await host.Store("app").SetAsync("count", new byte[2]);
        written.SetResult();

        Assert.Equal((expected, rate), ((await call).Status, _runs));
    }

    [Fact]
    public async Task A_function_keeps_its_slot_after_its_caller_has_left()
    {
        var (began, ends) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.Concurrency(1))
                .AddFunction(
                    "app/run",
                    [Limit("api")]
                    () => began.TrySetResult() ? ends.Task : Task.CompletedTask
                )
        );
        using var leave = new CancellationTokenSource();
        var call = host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("app/run", default), leave.Token)
            .AsTask();
        await began.Task;
        await leave.CancelAsync();
        await Task.WhenAny(call);

        var refused = await CallAsync(host);
        ends.SetResult();

        Assert.Equal(InvocationStatus.Throttled, refused.Status);
        await Eventually.HoldsAsync(async () => (await CallAsync(host)).IsCompleted);
    }

    [Fact]
    public async Task Bad_input_does_not_open_the_circuit()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddLimit("api", limit => limit.CircuitBreaker(1, Minute))
                .AddFunction("app/run", [Limit("api")] (int number) => number)
        );

        for (var i = 0; i < 3; i++)
        {
            Assert.Equal(InvocationStatus.BadPayload, (await CallAsync(host)).Status);
        }
    }

    private static async Task<InvocationResult> CallAsync(
        WaverlessTestHost host,
        string? key = null
    ) =>
        await host
            .Services.GetRequiredService<IFunctionInvoker>()
            .InvokeAsync(new InvocationRequest("app/run", default) { IdempotencyKey = key });
}
