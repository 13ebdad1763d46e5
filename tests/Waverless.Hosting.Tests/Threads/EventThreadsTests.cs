using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Concurrency;

namespace Waverless.Hosting.Threads;

public sealed class EventThreadsTests
{
    private volatile bool _isReleased;

    [Fact]
    public async Task Computing_code_waits_for_a_processor_and_other_functions_do_not()
    {
        Assert.SkipUnless(
            OperatingSystem.IsLinux(),
            "Other systems estimate the state of a thread."
        );
        using var threads = new EventThreads(1_024, processors: 1, NullLogger.Instance);
        var function = Create(threads);
        List<Task> runs = [RunAsync(function, Spin)];
        try
        {
            await Eventually.HoldsAsync(() =>
            {
                if (threads.CountOf(ThreadUse.Waiting) > 0 && !function.WhenAdmitted().IsCompleted)
                {
                    return true;
                }

                runs.Add(RunAsync(function, runs.Count < 32 ? Spin : () => { }));
                return false;
            });
            await RunAsync(Create(threads), () => { });
        }
        finally
        {
            _isReleased = true;
        }

        await Task.WhenAll(runs);
        await Eventually.HoldsAsync(() => threads.Reserved == 0);
    }

    [FullRunFact]
    public async Task An_endless_computation_does_not_keep_other_events_from_starting()
    {
        using var threads = new EventThreads(1_024, processors: 1, NullLogger.Instance);
        var function = Create(threads);
        var endless = RunAsync(function, Spin);
        await Eventually.HoldsAsync(() => threads.Reserved > 0);
        await Task.Delay(50);
        await function.WhenAdmitted();
        await RunAsync(function, () => _isReleased = true);
        await endless;
    }

    [Fact]
    public async Task Events_are_held_back_at_the_thread_limit_until_threads_are_free()
    {
        using var threads = new EventThreads(4, processors: 2, NullLogger.Instance);
        using var release = new ManualResetEventSlim();
        var function = Create(threads);
        var runs = Enumerable.Range(0, 4).Select(_ => RunAsync(function, release.Wait)).ToList();
        await Eventually.HoldsAsync(() => threads.CountOf(ThreadUse.Blocked) == 4);
        var admitted = function.WhenAdmitted();
        var seen = (admitted.IsCompleted, Create(threads).WhenAdmitted().IsCompleted);
        release.Set();

        Assert.Equal((false, true), seen);
        await Task.WhenAll([admitted, .. runs]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Events_are_held_back_while_many_wait_for_a_connection(bool isDisposed)
    {
        using var threads = new EventThreads(4, processors: 2, NullLogger.Instance);
        var function = Create(threads);
        for (var wait = 0; wait < FunctionThreads.ConnectionWaitsMax; wait++)
        {
            Assert.True(function.WhenAdmitted().IsCompleted);
            function.BeginConnectionWait();
        }

        var admitted = function.WhenAdmitted();
        Assert.False(admitted.IsCompleted);
        Action end = isDisposed ? threads.Dispose : function.EndConnectionWait;
        end();
        await admitted;
    }

    [Fact]
    public async Task Events_run_if_the_pool_cannot_grow()
    {
        using var threads = new EventThreads(4, processors: 1, NullLogger.Instance)
        {
            TryResizePool = _ => false,
        };
        var function = Create(threads);
        await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => RunAsync(function, () => Thread.Sleep(10)))
        );
        Assert.Equal(0, threads.Reserved);
    }

    private static IFunctionThreads Create(EventThreads threads) =>
        threads.CreateFunction(TimeSpan.FromMinutes(5));

    private static Task RunAsync(IFunctionThreads function, Action code) =>
        Task.Run(async () =>
        {
            var run = function.CreateRun(CancellationToken.None);
            run.Begin();
            var running = Task.Run(code);
            run.Suspend();
            await running;
            run.End();
        });

    private void Spin()
    {
        while (!_isReleased)
        {
            Thread.SpinWait(10);
        }
    }
}
