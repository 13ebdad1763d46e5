using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing;

/// <summary>What happens when a test moves the clock.</summary>
public sealed class AdvanceTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Timers_expiring_keys_and_delayed_messages_run_in_order_at_their_own_time()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless
                    .AddFunction("shop/hourly", () => { }, f => f.Timer("0 * * * *"))
                    .AddFunction("shop/gone", () => { }, f => f.OnDelete("cart_{}"))
                    .AddFunction("shop/mail", (string text) => { }, f => f.OnMessage()),
            Ct
        );
        var start = host.Time.GetUtcNow();
        var store = host.Store("shop");
        await store.CommitAsync(new KvBatch().Set("cart_1", "tea"u8, TimeSpan.FromMinutes(90)), Ct);
        var delay = new MessageOptions { Delay = TimeSpan.FromMinutes(150) };
        await store.EnqueueTextAsync("mail", "remember", delay, Ct);

        await host.RunUntilIdleAsync(Ct);
        Assert.Empty(host.Invocations);
        Assert.Equal(start + delay.Delay, Assert.Single(host.Messages).Due);

        await host.AdvanceAsync(TimeSpan.FromHours(3), Ct);

        Assert.Equal(
            [
                (60, "shop/hourly", TriggerKind.Timer),
                (90, "shop/gone", TriggerKind.KeyExpired),
                (120, "shop/hourly", TriggerKind.Timer),
                (150, "shop/mail", TriggerKind.Message),
                (180, "shop/hourly", TriggerKind.Timer),
            ],
            host.Invocations.Select(call =>
                ((int)(call.Time - start).TotalMinutes, $"{call.Function}", call.Trigger)
            )
        );
        Assert.Null(await store.GetTextAsync("cart_1", Ct));
        Assert.Equal(start + TimeSpan.FromHours(3), host.Time.GetUtcNow());
    }

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.FunctionThrew)]
    public async Task Failed_events_are_retried_when_time_passes()
    {
        var left = 2;
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction(
                    "mail/send",
                    void (string text) =>
                    {
                        if (Interlocked.Decrement(ref left) >= 0)
                        {
                            throw new IOException("no connection");
                        }
                    },
                    f => f.OnMessage()
                ),
            Ct
        );
        await host.Store("mail").EnqueueTextAsync("send", "hello", ct: Ct);
        await host.RunUntilIdleAsync(Ct);
        Assert.Empty(host.Invocations);
        Assert.Single(host.FailedInvocations);

        await host.AdvanceAsync(TimeSpan.FromMinutes(1), Ct);

        Assert.Equal(3, Assert.Single(host.Invocations).Attempt);
        Assert.Equal(2, host.FailedInvocations.Count);
        Assert.True(host.FailedInvocations[1].Time > host.FailedInvocations[0].Time);
    }

    [Fact]
    public async Task A_job_can_wait_for_hours()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction(
                    "shop/export",
                    async (TimeProvider time, FunctionContext context) =>
                    {
                        context.ReportProgress(0.5);
                        await Task.Delay(TimeSpan.FromHours(8), time, context.CancellationToken);
                        return "done";
                    },
                    f => f.OnMessage().Timeout(TimeSpan.FromHours(9))
                ),
            Ct
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        var id = await jobs.EnqueueAsync("shop/export", ct: Ct);
        var ended = jobs.WaitAsync(id, Ct).AsTask();

        await host.AdvanceAsync(TimeSpan.FromHours(7), Ct);
        var running = await jobs.FindAsync(id, Ct);
        await host.AdvanceAsync(TimeSpan.FromHours(1), Ct);

        Assert.Equal((JobState.Running, 0.5), (running!.State, running.Progress));
        Assert.Equal("done", (await ended)!.Result?.Text);
    }

    [Fact]
    public async Task A_delay_in_a_function_ends_when_the_clock_is_advanced()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction(
                    "shop/slow",
                    async (TimeProvider time, CancellationToken ct) =>
                    {
                        await Task.Delay(TimeSpan.FromSeconds(5), time, ct);
                        await Task.Delay(TimeSpan.FromSeconds(5), time, ct);
                        return "done";
                    }
                ),
            Ct
        );

        var call = host.Invoke("shop/slow", ct: Ct);
        await host.AdvanceAsync(TimeSpan.FromSeconds(9), Ct);
        Assert.False(call.IsCompleted);
        await host.AdvanceAsync(TimeSpan.FromSeconds(1), Ct);

        Assert.Equal("done", (await call).Text);
    }

    [Fact]
    public async Task An_incomplete_batch_runs_after_its_wait_time()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.AddFunction(
                    "shop/add",
                    (IReadOnlyList<FunctionEvent> events) => $"{events.Count}",
                    f => f.OnMessage().Batch(10, TimeSpan.FromSeconds(1))
                ),
            Ct
        );
        foreach (var item in (string[])["tea", "cake"])
        {
            await host.Store("shop").EnqueueTextAsync("add", item, ct: Ct);
        }

        await host.RunUntilIdleAsync(Ct);
        Assert.Empty(host.Invocations);
        await host.AdvanceAsync(TimeSpan.FromSeconds(1), Ct);

        Assert.Equal(["tea", "cake"], host.Invocations.Select(call => call.Text));
        Assert.All(host.Invocations, call => Assert.Equal("2", call.Result.Text));
    }

    [Fact]
    public async Task Advancing_a_year_fires_a_daily_timer_365_times()
    {
        await using var host = await WaverlessTestHost.StartAsync(
            waverless => waverless.AddFunction("shop/daily", () => { }, f => f.Timer("0 3 * * *")),
            Ct
        );

        await host.AdvanceAsync(TimeSpan.FromDays(365), Ct);

        Assert.Equal(365, host.Invocations.Of("shop/daily").Count);
        Assert.All(host.Invocations, call => Assert.Equal(3, call.Time.Hour));
    }

    [Fact]
    public async Task The_clock_starts_at_the_configured_time_and_cannot_move_backwards()
    {
        var start = new DateTimeOffset(2027, 3, 28, 0, 30, 0, TimeSpan.Zero);
        await using var host = await WaverlessTestHost.StartAsync(
            waverless =>
                waverless.Services.Configure<WaverlessTestOptions>(options =>
                    options.StartTime = start
                ),
            Ct
        );

        Assert.Equal(start, host.Time.GetUtcNow());
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() =>
            host.AdvanceAsync(TimeSpan.FromTicks(-1), Ct)
        );
    }
}
