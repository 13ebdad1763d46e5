using CsCheck;
using Waverless.Hosting.Support;

namespace Waverless.Hosting.Threads;

/// <summary>
/// Under random load, the numbers of active jobs and of threads stay within their limits, and all
/// work finishes.
/// </summary>
public sealed class GuestThreadsStressTests
{
    private static readonly Gen<Case> Cases = Gen.Select(
        Gen.Int[1, 4],
        Gen.Int[1, 12],
        Gen.Int[0, 2],
        Gen.Int[1, 3],
        Gen.Int[0, 4].Array[1, 120],
        (permits, threads, idleMs, producers, waits) =>
            new Case(permits, threads, idleMs, producers, waits)
    );

    [DeepRunFact]
    public void Random_workloads_finish_within_the_thread_and_permit_limits() =>
        Cases.Seeded().Sample(Run, iter: 150, threads: 1);

    [FullRunFact]
    public void No_work_is_lost_while_threads_constantly_exit_and_start()
    {
        // The pauses between jobs are about as long as the idle timeout of threads, and threads
        // wake up late.
        var random = new Random(7);
        using var threads = new GuestThreads(4, 2, TimeSpan.FromMilliseconds(1))
        {
            Waking = () => Thread.Sleep(1),
        };
        var load = new Load(threads, 2, 4);
        for (var i = 0; i < 1_000; i++)
        {
            if (random.Next(3) == 0)
            {
                threads.ExpectWork();
            }

            load.Queue(random.Next(3));
            if (random.Next(4) == 0)
            {
                Thread.Sleep(1);
            }
        }

        load.Finish();
        load.Check();
        CheckAtRest(threads);
    }

    private static void Run(Case @case)
    {
        var idle = TimeSpan.FromMilliseconds(@case.IdleMs);
        var threads = new GuestThreads(@case.Threads, @case.Permits, idle);
        var load = new Load(threads, @case.Permits, @case.Threads);
        Parallel.For(
            0,
            @case.Producers,
            producer =>
            {
                for (var i = producer; i < @case.Waits.Length; i += @case.Producers)
                {
                    if (i % 3 == 0)
                    {
                        threads.ExpectWork();
                    }

                    load.Queue(@case.Waits[i]);
                }
            }
        );
        threads.Dispose();
        load.Finish();
        load.Check();
        CheckAtRest(threads);
    }

    /// <summary>Checks that all permits have been returned.</summary>
    private static void CheckAtRest(GuestThreads threads)
    {
        SpinWait.SpinUntil(() => threads.ThreadCount == 0);
        Assert.Equal(0, threads.ActiveCount);
    }

    private sealed record Case(int Permits, int Threads, int IdleMs, int Producers, int[] Waits);

    private sealed class Load(GuestThreads threads, int permits, int threadsMax)
    {
        private int _active;
        private int _activeMost;
        private int _threadsMost;
        private int _queued;
        private int _ended;

        public void Queue(int waits)
        {
            Interlocked.Increment(ref _queued);
            Assert.True(threads.TryQueue(new CountedJob(() => Work(waits))));
        }

        public void Finish() => SpinWait.SpinUntil(() => _ended == Volatile.Read(ref _queued));

        public void Check()
        {
            Assert.InRange(_activeMost, 0, permits);
            Assert.InRange(_threadsMost, 0, threadsMax);
            Assert.Equal(0, _active);
        }

        private void Work(int waits)
        {
            Enter();
            for (var i = 0; i < waits; i++)
            {
                Interlocked.Decrement(ref _active);
                threads.BeginWait();
                if (i % 2 == 0)
                {
                    Thread.Yield();
                }

                threads.EndWait();
                Enter();
            }

            Interlocked.Decrement(ref _active);
            Interlocked.Increment(ref _ended);
        }

        private void Enter()
        {
            Raise(ref _activeMost, Interlocked.Increment(ref _active));
            Raise(ref _threadsMost, threads.ThreadCount);
            Thread.SpinWait(20);
        }

        private static void Raise(ref int most, int value)
        {
            var seen = Volatile.Read(ref most);
            while (value > seen)
            {
                var before = Interlocked.CompareExchange(ref most, value, seen);
                if (before == seen)
                {
                    return;
                }

                seen = before;
            }
        }
    }
}
