using Waverless.Concurrency;
using Waverless.Hosting.Threads;

namespace Waverless.AspNetCore.Outbound;

/// <summary>How guest threads are shared among functions that never return them.</summary>
public sealed class GuestQueueTests
{
    private readonly List<GuestQueue.Ticket> _running = [];
    private GuestQueue _queue = new(256, 256);

    [Fact]
    public void Spare_threads_serve_many_functions_up_to_their_limit()
    {
        Assert.Equal(256, Offer("first"));
        Assert.All(Enumerable.Range(0, 50), app => Assert.InRange(Offer($"a{app}"), 1, 16));
        for (var app = 0; app < 50; app++)
        {
            Offer($"b{app}");
        }

        Assert.Equal(0, Offer("late"));
        Assert.Equal(32, Enumerable.Range(1, 50).Sum(depth => Offer("first", depth: depth)));
        Assert.Equal(512, _running.Count);
    }

    [Fact]
    public void One_app_gets_at_most_half_of_the_spare_threads()
    {
        Assert.Equal(
            256 + 128,
            Enumerable.Range(0, 200).Sum(function => Offer("app", $"f{function}"))
        );
        Assert.NotEqual(0, Offer("other"));
    }

    [Fact]
    public void Events_leave_spare_threads_to_calls()
    {
        Assert.InRange(
            Enumerable.Range(0, 300).Sum(app => Offer($"a{app}", isEvents: true)),
            257,
            448
        );
        Assert.NotEqual(0, Offer("other"));
    }

    [Fact]
    public void A_free_thread_goes_to_the_function_with_the_fewest()
    {
        _queue = new(8, 0);
        Assert.Equal((8, 0), (Offer("a"), Offer("b")));
        for (var ended = 0; ended < 8; ended++)
        {
            End(0);
        }

        Assert.Equal(4, _running.Count(ticket => ticket.Work.Share.App == "b"));
    }

    [Fact]
    public void All_work_runs_and_frees_its_threads_in_any_order()
    {
        var (random, ended) = (new Random(1), 0);
        _queue = new(20, 40);
        for (var offers = 0; offers < 50 || _running.Count > 0; )
        {
            if (offers < 50 && (_running.Count == 0 || random.Next(100) == 0))
            {
                Offer(
                    $"a{random.Next(5)}",
                    $"f{random.Next(3)}",
                    ++offers % 3 == 0,
                    random.Next(2)
                );
            }

            End(random.Next(_running.Count));
            ended++;
            Assert.InRange(_running.Count, _queue.Length > 0 ? 20 : 0, 60);
        }

        Assert.Equal((50 * 300, 20, 2), (ended, Offer("a0"), Offer("a1")));
    }

    /// <summary>Queues 300 work items, and returns how many start.</summary>
    private int Offer(string app, string function = "f", bool isEvents = false, int depth = 0)
    {
        for (var count = 0; count < 300; count++)
        {
            _queue.Enqueue(new Work(new(app, function, isEvents, depth)));
        }

        return StartReady();
    }

    private void End(int index)
    {
        var ticket = _running[index];
        _running.RemoveAt(index);
        _queue.End(ref ticket);
        StartReady();
    }

    private int StartReady()
    {
        var count = _queue.Ready;
        _running.AddRange(Enumerable.Range(0, count).Select(_ => _queue.Dequeue()));
        return count;
    }

    private sealed record Work(ThreadShare Share) : IThreadWork
    {
        public void Run() => Assert.Fail("The queue must not run work.");
    }
}
