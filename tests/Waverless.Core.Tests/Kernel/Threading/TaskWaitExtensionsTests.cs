using Microsoft.Extensions.Time.Testing;
using Waverless.Simulation;

namespace Waverless.Concurrency;

public sealed class TaskWaitExtensionsTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly TaskCompletionSource<int> _task = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    [Fact]
    public async Task OrCancelled_returns_the_result_of_the_task()
    {
        using var stop = new CancellationTokenSource();
        var wait = _task.Task.OrCancelledAsync(stop.Token);
        Assert.False(wait.IsCompleted);
        _task.SetResult(7);
        Assert.Equal(7, await wait);
    }

    [Fact]
    public async Task OrCancelled_rethrows_the_exception_of_the_task()
    {
        using var stop = new CancellationTokenSource();
        var wait = _task.Task.OrCancelledAsync(stop.Token);
        _task.SetException(new InvalidOperationException("its own"));
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => wait);
        Assert.Equal("its own", failure.Message);
    }

    [Fact]
    public async Task Cancellation_ends_the_wait_but_not_the_task()
    {
        using var stop = new CancellationTokenSource();
        var wait = _task.Task.OrCancelledAsync(stop.Token);
        stop.Cancel();
        var ended = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => wait);
        Assert.Equal(stop.Token, ended.CancellationToken);
        Assert.False(_task.Task.IsCompleted);
    }

    [Fact]
    public async Task An_already_cancelled_token_throws_unless_the_task_has_completed()
    {
        var gone = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            _task.Task.OrCancelledAsync(gone)
        );
        _task.SetResult(1);
        Assert.Equal(1, await _task.Task.OrCancelledAsync(gone));
    }

    [Fact]
    public async Task Within_throws_TimeoutException_when_the_timeout_elapses()
    {
        Task task = _task.Task;
        var wait = task.WithinAsync(TimeSpan.FromSeconds(3), _time);
        _time.Advance(TimeSpan.FromSeconds(2.9));
        Assert.False(wait.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(0.1));
        await Assert.ThrowsAsync<TimeoutException>(() => wait);
    }

    [Fact]
    public async Task Within_completes_if_the_task_finishes_before_the_timeout()
    {
        Task task = _task.Task;
        var wait = task.WithinAsync(TimeSpan.FromSeconds(3), _time);
        _task.SetResult(1);
        await wait;
        await task.WithinAsync(TimeSpan.Zero, _time);
    }

    [Fact]
    public void A_wait_resumes_on_the_task_scheduler_of_the_caller()
    {
        var loop = new SimLoop(1);
        var node = new LoopScheduler(loop);
        loop.Run(
            async () =>
            {
                using var stop = new CancellationTokenSource();
                var first = node.Start(() => WaitAsync(_task.Task.OrCancelledAsync(stop.Token)));
                var second = node.Start(() =>
                    WaitAsync(((Task)_task.Task).WithinAsync(TimeSpan.FromSeconds(5), loop.Clock))
                );
                await loop.DelayAsync(1);
                _task.SetResult(1);
                await first;
                await second;
            },
            TimeSpan.FromMinutes(1)
        );

        async Task WaitAsync(Task wait)
        {
            Assert.Same(node, TaskScheduler.Current);
            await wait;
            Assert.Same(node, TaskScheduler.Current);
        }
    }
}
