using Waverless.Hosting.Support;

namespace Waverless.Hosting.Threads;

/// <summary>Threads that are woken before there is work.</summary>
public sealed class LookoutTests
{
    private int _wakeUps;

    [Fact]
    public async Task A_thread_woken_by_ExpectWork_takes_the_next_job_without_another_wake_up()
    {
        using var threads = await ParkedAsync(permits: 2, parked: 1, TimeSpan.FromMinutes(1));
        threads.ExpectWork();
        Assert.Equal(1, Volatile.Read(ref _wakeUps));
        await RunAsync(threads);
        Assert.Equal(1, Volatile.Read(ref _wakeUps));
        Assert.Equal(1, threads.ThreadCount);
    }

    [Fact]
    public async Task Repeated_ExpectWork_calls_wake_only_one_thread()
    {
        using var threads = await ParkedAsync(permits: 4, parked: 2, TimeSpan.FromMinutes(1));
        threads.ExpectWork();
        threads.ExpectWork();
        Assert.Equal(1, threads.ActiveCount);
    }

    [Fact]
    public async Task A_thread_woken_by_ExpectWork_releases_its_permit_if_no_work_arrives()
    {
        using var threads = await ParkedAsync(permits: 1, parked: 1, TimeSpan.Zero);
        threads.ExpectWork();
        SpinWait.SpinUntil(() => threads.ActiveCount == 0);
        await RunAsync(threads);
    }

    [Fact]
    public async Task A_resuming_thread_gets_the_permit_of_a_thread_woken_by_ExpectWork()
    {
        using var threads = await ParkedAsync(permits: 1, parked: 1, TimeSpan.FromMinutes(1));
        using var waiting = new ManualResetEventSlim();
        using var isOver = new ManualResetEventSlim();
        var waiter = new ThreadJob(() =>
        {
            threads.BeginWait();
            waiting.Set();
            isOver.Wait();
            threads.EndWait();
            return (true, true);
        });
        Assert.True(threads.TryQueue(waiter));
        waiting.Wait();
        await RunAsync(threads);
        SpinWait.SpinUntil(() => threads.ActiveCount == 0);
        threads.ExpectWork();
        Assert.Equal(1, threads.ActiveCount);
        isOver.Set();
        await waiter.Task;
    }

    [Fact]
    public void ExpectWork_starts_no_new_thread()
    {
        using var threads = new GuestThreads(4, 2);
        threads.ExpectWork();
        Assert.Equal(0, threads.ThreadCount);
    }

    /// <summary>Creates the given number of sleeping threads.</summary>
    private async Task<GuestThreads> ParkedAsync(int permits, int parked, TimeSpan lookoutTime)
    {
        var threads = new GuestThreads(8, permits)
        {
            SpinDuration = lookoutTime,
            Waking = () => Interlocked.Increment(ref _wakeUps),
        };
        using var allRun = new Barrier(parked);
        var jobs = new List<ThreadJob>();
        for (var index = 0; index < parked; index++)
        {
            var job = new ThreadJob(() =>
            {
                allRun.SignalAndWait();
                return (true, true);
            });
            jobs.Add(job);
            Assert.True(threads.TryQueue(job));
        }

        await Task.WhenAll(jobs.Select(job => job.Task));
        SpinWait.SpinUntil(() => threads.ActiveCount == 0);
        Volatile.Write(ref _wakeUps, 0);
        return threads;
    }

    private static async Task RunAsync(GuestThreads threads)
    {
        var job = new ThreadJob(() => (true, true));
        Assert.True(threads.TryQueue(job));
        await job.Task;
    }
}
