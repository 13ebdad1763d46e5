using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

public sealed class DeadlineTests
{
    private static readonly TimeSpan timeout = TimeSpan.FromSeconds(2);

    private static Action<FunctionBuilder> Limited => f => f.Timeout(timeout);

    private static async Task<string> WaitAsync(CancellationToken ct)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, ct);
        return "never";
    }

    [Fact]
    public async Task A_function_that_observes_its_token_times_out_at_the_deadline()
    {
        await using var bench = await new ManagedBench().Add(WaitAsync, Limited).LoadAsync();
        var pending = bench.InvokeAsync().AsTask();

        bench.Time.Advance(timeout - TimeSpan.FromMilliseconds(1));
        Assert.False(pending.IsCompleted);
        bench.Time.Advance(TimeSpan.FromMilliseconds(1));
        var result = await pending;

        Assert.Equal(InvocationStatus.TimedOut, result.Status);
        Assert.Contains("'t/f'", result.Error, StringComparison.Ordinal);
        Assert.Contains("00:00:02", result.Error, StringComparison.Ordinal);
        await bench.App.DrainAsync(default);
        Assert.Empty(bench.Log.Entries);
    }

    [Fact]
    public async Task The_token_of_the_context_is_cancelled_at_the_deadline()
    {
        await using var bench = await new ManagedBench()
            .Add((FunctionContext c) => WaitAsync(c.CancellationToken), Limited)
            .LoadAsync();
        var pending = bench.InvokeAsync().AsTask();

        bench.Time.Advance(timeout);

        Assert.Equal(InvocationStatus.TimedOut, (await pending).Status);
    }

    [Fact]
    public async Task A_function_that_ignores_its_token_is_abandoned_and_can_no_longer_write()
    {
        var release = new TaskCompletionSource();
        var late = new TaskCompletionSource<Exception?>();
        await using var bench = await new ManagedBench()
            .Add(
                async (FunctionContext c) =>
                {
                    await c.SetTextAsync("before", "1");
                    await release.Task;
                    late.SetResult(
                        await Record.ExceptionAsync(async () => await c.SetTextAsync("after", "2"))
                    );
                },
                Limited
            )
            .LoadAsync();
        var pending = bench.InvokeAsync().AsTask();

        bench.Time.Advance(timeout);
        var result = await pending;
        bench.Time.Advance(OverdueRuns.GracePeriod);
        await bench.Log.WaitForAsync(1401);
        release.SetResult();

        Assert.Equal(InvocationStatus.TimedOut, result.Status);
        Assert.IsType<InvalidOperationException>(await late.Task);
        Assert.Equal(["Put before"], bench.Host.Calls);
        await bench.App.DrainAsync(default);
        Assert.Equal(1401, Assert.Single(bench.Log.Entries).Id);
    }

    [Fact]
    public async Task Cancellation_by_the_caller_cancels_the_function()
    {
        using var caller = new CancellationTokenSource();
        await using var bench = await new ManagedBench().Add(WaitAsync).LoadAsync();
        var pending = bench.InvokeAsync(ct: caller.Token).AsTask();

        await caller.CancelAsync();
        var result = await pending;

        Assert.Equal(InvocationStatus.Cancelled, result.Status);
        Assert.Contains("'t/f'", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancelled_function_that_keeps_running_is_logged_only_after_its_deadline()
    {
        using var caller = new CancellationTokenSource();
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench()
            .Add(() => release.Task, Limited)
            .LoadAsync();
        var pending = bench.InvokeAsync(ct: caller.Token).AsTask();
        await caller.CancelAsync();
        await pending;

        bench.Time.Advance(timeout);
        Assert.Empty(bench.Log.Entries);
        bench.Time.Advance(OverdueRuns.GracePeriod);
        await bench.Log.WaitForAsync(1401);
        release.SetResult();
    }

    [Fact]
    public async Task Cancellation_by_the_caller_ends_the_invocation_of_a_function_without_a_token()
    {
        using var caller = new CancellationTokenSource();
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench().Add(() => release.Task).LoadAsync();
        var pending = bench.InvokeAsync(ct: caller.Token).AsTask();

        await caller.CancelAsync();

        Assert.Equal(InvocationStatus.Cancelled, (await pending).Status);
        release.SetResult();
    }

    [Fact]
    public async Task An_already_expired_or_cancelled_invocation_does_not_run()
    {
        var ran = false;
        await using var bench = await new ManagedBench()
            .Add(() =>
            {
                ran = true;
            })
            .LoadAsync();

        var late = await bench.InvokeAsync(timeout: TimeSpan.Zero);
        var gone = await bench.InvokeAsync(ct: new CancellationToken(canceled: true));

        Assert.Equal(InvocationStatus.TimedOut, late.Status);
        Assert.Equal(InvocationStatus.Cancelled, gone.Status);
        Assert.False(ran);
    }

    [Fact]
    public async Task An_OperationCanceledException_from_the_function_itself_counts_as_a_failure()
    {
        var result = await ManagedBench.RunAsync(string () =>
            throw new OperationCanceledException("my own")
        );

        Assert.Equal(InvocationStatus.Failed, result.Status);
        Assert.Contains("my own", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_function_runs_with_a_deadline_beyond_the_maximum_timer_duration()
    {
        await using var bench = await new ManagedBench()
            .Add(
                async (CancellationToken ct) =>
                {
                    await Task.Yield();
                    return ct.IsCancellationRequested;
                }
            )
            .LoadAsync();

        var result = await bench.InvokeAsync(timeout: TimeSpan.FromDays(400));

        Assert.Equal("false", result.Text);
    }

    [Fact]
    public async Task A_throwing_token_callback_is_logged_and_the_invocation_times_out()
    {
        await using var bench = await new ManagedBench()
            .Add(
                (CancellationToken ct) =>
                {
                    ct.Register(() => throw new InvalidOperationException("callback"));
                    return WaitAsync(ct);
                },
                Limited
            )
            .LoadAsync();
        var pending = bench.InvokeAsync().AsTask();

        bench.Time.Advance(timeout);

        Assert.Equal(InvocationStatus.TimedOut, (await pending).Status);
        Assert.Contains(bench.Log.Entries, entry => entry.Id == 1404);
    }

    [Fact]
    public async Task Scoped_services_are_disposed_only_after_an_abandoned_function_ends()
    {
        var release = new TaskCompletionSource();
        var log = new SessionLog();
        await using var bench = new ManagedBench().Add(
            async (Session session) =>
            {
                await release.Task;
                return session.Log.Disposed;
            },
            Limited
        );
        bench.Services.AddSingleton(log).AddScoped<Session>();
        await bench.LoadAsync();
        var pending = bench.InvokeAsync().AsTask();
        bench.Time.Advance(timeout);
        await pending;

        Assert.Equal(0, log.Disposed);
        release.SetResult();
        await bench.App.DrainAsync(default);
        Assert.Equal(1, log.Disposed);
    }

    [Fact]
    public async Task Draining_waits_for_abandoned_functions_until_cancelled()
    {
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench()
            .Add(() => release.Task, Limited)
            .LoadAsync();
        var pending = bench.InvokeAsync().AsTask();
        bench.Time.Advance(timeout);
        await pending;
        using var giveUp = new CancellationTokenSource();

        var drained = bench.App.DrainAsync(giveUp.Token).AsTask();
        Assert.False(drained.IsCompleted);
        await giveUp.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => drained);
        release.SetResult();
        await bench.App.DrainAsync(default);
    }

    [Fact]
    public async Task An_exception_from_an_abandoned_function_is_logged()
    {
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench()
            .Add(() => release.Task, Limited)
            .LoadAsync();
        var pending = bench.InvokeAsync().AsTask();
        bench.Time.Advance(timeout);
        await pending;

        bench.Time.Advance(OverdueRuns.GracePeriod);
        await bench.Log.WaitForAsync(1401);
        release.SetException(new InvalidOperationException("too late"));
        await bench.App.DrainAsync(default);

        Assert.Equal([1401, 1402], bench.Log.Entries.Select(entry => entry.Id));
        Assert.Equal("too late", bench.Log.Entries[1].Exception?.Message);
    }

    [Fact]
    public async Task Calls_are_rejected_at_the_limit_of_abandoned_functions_until_these_end()
    {
        var release = new TaskCompletionSource();
        await using var bench = await new ManagedBench()
            .Add(() => release.Task, Limited)
            .LoadAsync();
        var pending = Enumerable
            .Range(0, ManagedApp.AbandonedMax)
            .Select(_ => bench.InvokeAsync().AsTask())
            .ToList();
        bench.Time.Advance(timeout);
        await Task.WhenAll(pending);

        var refused = await bench.InvokeAsync();
        release.SetResult();
        await bench.App.DrainAsync(default);
        var accepted = await bench.InvokeAsync();

        Assert.Equal(InvocationStatus.Overloaded, refused.Status);
        Assert.Contains("256 invocations of the app 't'", refused.Error, StringComparison.Ordinal);
        Assert.Equal(InvocationStatus.Completed, accepted.Status);
    }

    [Fact]
    public async Task A_pending_host_call_is_cancelled_at_the_deadline()
    {
        await using var bench = new ManagedBench();
        bench.Host.OnCall = async (_, _, ct) =>
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, ct);
            return default;
        };
        bench.Add((FunctionContext c) => c.CallAsync<int>("o/x", 1), Limited);
        await bench.LoadAsync();
        var pending = bench.InvokeAsync().AsTask();

        bench.Time.Advance(timeout);

        Assert.Equal(InvocationStatus.TimedOut, (await pending).Status);
        await bench.App.DrainAsync(default);
    }

    [Fact]
    public async Task A_timed_out_invocation_waits_for_its_running_host_call()
    {
        await using var bench = new ManagedBench();
        bench.Host.HoldGet = new TaskCompletionSource();
        bench.Add((FunctionContext c) => c.GetTextAsync("a"), Limited);
        await bench.LoadAsync();
        var pending = bench.InvokeAsync().AsTask();

        bench.Time.Advance(timeout);
        Assert.False(pending.IsCompleted);
        bench.Host.HoldGet.SetResult();

        Assert.Equal(InvocationStatus.TimedOut, (await pending).Status);
    }
}
