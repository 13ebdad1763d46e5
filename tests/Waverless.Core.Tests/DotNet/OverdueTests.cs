using Microsoft.Extensions.DependencyInjection;
using Waverless.Events;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// If a function that an event triggered is still running after its timeout, the event is not
/// retried until the function has ended.
/// </summary>
public sealed class OverdueTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private static readonly EventRecord Cause = new() { Kind = EventKind.Message };

    private static Action<FunctionBuilder> Limited => f => f.OnMessage().Timeout(Limit);

    [Fact]
    public async Task The_result_of_an_overdue_event_function_is_used_when_the_function_ends()
    {
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench()
            .Add(
                async (FunctionContext c) =>
                {
                    await c.SetTextAsync("before", "1");
                    await release.Task;
                    return "late";
                },
                Limited
            )
            .LoadAsync();
        var pending = bench.InvokeAsync(trigger: TriggerKind.Message, cause: Cause).AsTask();

        await PassLimitAsync(bench);
        Assert.False(pending.IsCompleted);
        Assert.Equal("t/f", Assert.Single(bench.Overdue).ToString());
        release.SetResult();
        var result = await pending;

        Assert.Equal(InvocationStatus.Completed, result.Status);
        Assert.Equal("late", result.Text);
        Assert.Empty(bench.Overdue);
        await bench.App.DrainAsync(default);
    }

    [Fact]
    public async Task An_overdue_function_whose_host_call_is_cancelled_times_out()
    {
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench()
            .Add(
                async (FunctionContext c) =>
                {
                    await release.Task;
                    await c.GetTextAsync("after");
                },
                Limited
            )
            .LoadAsync();
        bench.Host.HoldGet = new TaskCompletionSource();
        var pending = bench.InvokeAsync(trigger: TriggerKind.Message, cause: Cause).AsTask();

        await PassLimitAsync(bench);
        release.SetResult();
        bench.Host.HoldGet.SetCanceled();

        Assert.Equal(InvocationStatus.TimedOut, (await pending).Status);
    }

    [Fact]
    public async Task An_event_function_that_observes_its_token_times_out_without_a_warning()
    {
        await using var bench = await new ManagedBench()
            .Add((CancellationToken ct) => Task.Delay(Timeout.InfiniteTimeSpan, ct), Limited)
            .LoadAsync();
        var pending = bench.InvokeAsync(trigger: TriggerKind.Message, cause: Cause).AsTask();

        bench.Time.Advance(Limit);

        Assert.Equal(InvocationStatus.TimedOut, (await pending).Status);
        Assert.Empty(bench.Log.Entries);
    }

    [Fact]
    public async Task Stopping_the_node_abandons_an_overdue_function()
    {
        using var stopping = new CancellationTokenSource();
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench()
            .Add(() => release.Task, Limited)
            .LoadAsync();
        var pending = bench
            .InvokeAsync(trigger: TriggerKind.Message, cause: Cause, ct: stopping.Token)
            .AsTask();
        await PassLimitAsync(bench);

        await stopping.CancelAsync();

        Assert.Equal(InvocationStatus.TimedOut, (await pending).Status);
        release.SetResult();
        await bench.App.DrainAsync(default);
    }

    [Fact]
    public async Task A_run_ends_although_the_disposal_of_its_services_hangs()
    {
        var bench = new ManagedBench();
        bench.Services.AddScoped<HangingService>();
        await using var loaded = await bench.Add((HangingService _) => "done", Limited).LoadAsync();
        var pending = bench.InvokeAsync(trigger: TriggerKind.Message, cause: Cause).AsTask();
        Assert.False(pending.IsCompleted);

        bench.Time.Advance(ScopeDisposal.Timeout);

        Assert.Equal("done", (await pending).Text);
        await bench.Log.WaitForAsync(1403);
        await bench.App.DrainAsync(default);
    }

    /// <summary>Advances the clock until the function is reported as overdue.</summary>
    private static async Task PassLimitAsync(ManagedBench bench)
    {
        bench.Time.Advance(Limit);
        var reported = bench.Log.WaitForAsync(1405);
        while (!reported.IsCompleted)
        {
            bench.Time.Advance(OverdueRuns.GracePeriod);
            await Task.Delay(1);
        }

        await reported;
    }

    private sealed class HangingService : IAsyncDisposable
    {
        public ValueTask DisposeAsync() => new(new TaskCompletionSource().Task);
    }
}
