using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Workflows;

namespace Waverless.Testing;

/// <summary>Tests hosts that several tests use in turn.</summary>
public sealed class SharedHostTests
{
    [Fact]
    public async Task An_integration_test_keeps_the_clock_of_the_application()
    {
        var clock = new FixedClock();
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/run", () => 1)
                .Services.AddWaverlessIntegrationTesting()
                .AddSingleton<TimeProvider>(clock)
        );

        await host.Invoke("a/run");

        Assert.Same(clock, host.Services.GetRequiredService<TimeProvider>());
        Assert.Equal(clock.GetUtcNow(), Assert.Single(host.Invocations).Time);
        await Assert.ThrowsAsync<InvalidOperationException>(() => host.AdvanceAsync(TimeSpan.Zero));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task A_reset_ends_the_report_of_a_failing_function()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("a/run", int () => throw new IOException())
        );
        var health = host.Services.GetRequiredService<HealthCheckService>();
        for (var run = 0; run < 3; run++)
        {
            await host
                .Services.GetRequiredService<IFunctionInvoker>()
                .InvokeAsync(new("a/run", default));
        }

        Assert.Equal(HealthStatus.Degraded, (await health.CheckHealthAsync()).Status);
        await host.ResetAsync();
        Assert.Equal(HealthStatus.Healthy, (await health.CheckHealthAsync()).Status);
    }

    [Fact]
    public async Task An_integration_test_refuses_a_test_clock()
    {
        Assert.Throws<InvalidOperationException>(() =>
            new ServiceCollection().AddWaverlessTesting().AddWaverlessIntegrationTesting()
        );
        await Assert.ThrowsAsync<OptionsValidationException>(() =>
            WaverlessTestHost.StartAsync(waverless =>
                waverless.Services.AddWaverlessIntegrationTesting(options =>
                    options.StartTime = default
                )
            )
        );
    }

    [Fact]
    public async Task Each_test_starts_without_the_data_and_work_of_the_previous_one()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/run", (string text) => text, f => f.OnMessage())
                .AddFunction(
                    "a/tick",
                    () => { },
                    f => f.Timer(FunctionTimer.Every(TimeSpan.FromHours(1)))
                )
                .AddWorkflow(
                    "b/wait",
                    async (WorkflowContext flow, string _) => await flow.Sleep(TimeSpan.FromDays(1))
                )
        );
        var (store, jobs) = (host.Store("a"), host.Services.GetRequiredService<IJobs>());
        var workflows = host.Services.GetRequiredService<IWorkflows>();

        for (var test = 0; test < 3; test++)
        {
            Assert.Empty((await jobs.ListAsync()).Jobs);
            Assert.Equal(0, await store.Query<Seat>().Where(Seat.By.Row == "a").CountAsync());
            await store.SaveAsync(new Seat(test, "a"));
            Assert.Equal(1, await store.Query<Seat>().Where(Seat.By.Row == "a").CountAsync());
            Assert.True(await workflows.TryStartAsync("b/wait", default, new() { Id = "same" }));
            await jobs.EnqueueTextAsync("a/run", $"{test}", new() { IdempotencyKey = "same" });
            await host.AdvanceAsync(TimeSpan.FromHours(1));
            Assert.Single(host.Invocations.Of("a/run"));
            Assert.Single(host.Invocations.Of("a/tick"));

            await host.Flow.PauseAsync(FlowTarget.ForApp("a"));
            await jobs.EnqueueTextAsync("a/run", "paused");
            await jobs.EnqueueTextAsync("a/run", "late", new() { Delay = TimeSpan.FromMinutes(1) });
            host.Faults.Fail("a/run");
            await host.ResetAsync();
        }
    }

    [Fact]
    public async Task A_reset_waits_for_running_functions_and_ends_endless_chains()
    {
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var released = new TaskCompletionSource();
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "a/again",
                    async (FunctionContext context) => await context.EnqueueTextAsync("again", ""),
                    f => f.OnMessage().Sends("again")
                )
                .AddFunction(
                    "a/stay",
                    async (FunctionContext context) =>
                    {
                        started.TrySetResult();
                        await released.Task;
                        await context.EnqueueTextAsync("again", "");
                    },
                    f => f.OnMessage().Sends("again")
                )
                .Services.AddWaverlessIntegrationTesting()
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        await jobs.EnqueueAsync("a/stay");
        await started.Task;
        await jobs.EnqueueAsync("a/again");

        var reset = host.ResetAsync();
        Assert.False(reset.IsCompleted);
        released.SetResult();
        await reset;

        await host.RunUntilIdleAsync();
        Assert.Empty(host.Invocations);
        Assert.Empty(host.FailedInvocations);
    }

    private sealed class FixedClock : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => new(2020, 5, 1, 0, 0, 0, TimeSpan.Zero);
    }
}

[Entity("seat_{Id}")]
internal sealed partial record Seat(int Id, [property: Index] string Row);
