using Waverless.Hosting.Support;

namespace Waverless.Hosting.Threads;

public sealed class SlicesTests
{
    [Fact]
    public async Task Endless_guests_do_not_starve_new_work()
    {
        const int Endless = 16;
        using var threads = new GuestThreads(Endless + 8, 2);
        var stop = false;
        var endless = Enumerable
            .Range(0, Endless)
            .Select(_ => new ThreadJob(() => Slice(threads, ref stop)))
            .ToList();
        Assert.All(endless, job => Assert.True(threads.TryQueue(job)));

        for (var i = 0; i < 100; i++)
        {
            var job = new ThreadJob(() => (true, true));
            Assert.True(threads.TryQueue(job));
            await job.Task;
        }

        Assert.DoesNotContain(endless, job => job.Task.IsCompleted);
        Volatile.Write(ref stop, true);
        await Task.WhenAll(endless.Select(job => job.Task));
    }

    [Fact]
    public async Task Continuous_new_work_does_not_starve_running_guests()
    {
        using var threads = new GuestThreads(8, 1);
        var slices = new int[3];
        var jobs = Enumerable
            .Range(0, slices.Length)
            .Select(i => new ThreadJob(() => Count(threads, ref slices[i])))
            .ToList();
        jobs.ForEach(job => Assert.True(threads.TryQueue(job)));
        var all = Task.WhenAll(jobs.Select(job => job.Task));
        while (!all.IsCompleted)
        {
            var work = new ThreadJob(() => (true, true));
            Assert.True(threads.TryQueue(work));
            await work.Task;
        }

        Assert.Equal([1_000, 1_000, 1_000], slices);
    }

    [Fact]
    public async Task With_one_permit_new_work_runs_while_a_guest_keeps_yielding()
    {
        using var threads = new GuestThreads(4, 1);
        var work = new ThreadJob(() => (true, true));
        var turnsLeft = 1_000;
        var guest = new ThreadJob(() =>
        {
            Assert.True(threads.TryQueue(work));
            while (turnsLeft > 0 && !work.Task.IsCompleted)
            {
                threads.Yield();
                turnsLeft--;
            }

            return (true, true);
        });
        Assert.True(threads.TryQueue(guest));

        await guest.Task;
        await work.Task;

        Assert.True(turnsLeft > 0);
    }

    [Fact]
    public async Task Yielding_guests_finish_when_all_threads_are_in_use()
    {
        using var threads = new GuestThreads(2, 1);
        var slices = new int[4];
        var jobs = Enumerable
            .Range(0, slices.Length)
            .Select(i => new ThreadJob(() => Count(threads, ref slices[i])))
            .ToList();
        jobs.ForEach(job => Assert.True(threads.TryQueue(job)));

        await Task.WhenAll(jobs.Select(job => job.Task));

        Assert.Equal(2, threads.ThreadCount);
    }

    private static (bool, bool) Slice(GuestThreads threads, ref bool stop)
    {
        while (!Volatile.Read(ref stop))
        {
            threads.Yield();
        }

        return (true, true);
    }

    private static (bool, bool) Count(GuestThreads threads, ref int slices)
    {
        for (var i = 0; i < 1_000; i++)
        {
            threads.Yield();
            slices++;
        }

        return (true, true);
    }
}
