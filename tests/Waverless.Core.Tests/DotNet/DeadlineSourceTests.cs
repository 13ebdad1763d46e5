using Microsoft.Extensions.Time.Testing;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

public sealed class DeadlineSourceTests
{
    private readonly FakeTimeProvider time = new();
    private readonly RecordingLogger log = new();

    private Deadline In(double seconds) => Deadline.After(time, TimeSpan.FromSeconds(seconds));

    private void Advance(double seconds) => time.Advance(TimeSpan.FromSeconds(seconds));

    [Fact]
    public void A_source_that_has_not_fired_is_reused()
    {
        using var pool = new DeadlineSourcePool(time, log);
        var first = pool.Rent(In(1), default);
        pool.Return(first);
        var second = pool.Rent(In(5), default);

        Assert.Same(first, second);
        Advance(4);
        Assert.False(second.Token.IsCancellationRequested);
        Advance(1);
        Assert.True(second.Token.IsCancellationRequested);
    }

    [Theory]
    [InlineData(1, 5)]
    [InlineData(5, 1)]
    [InlineData(5, 5)]
    public void A_reused_source_fires_at_its_new_deadline(double first, double second)
    {
        using var pool = new DeadlineSourcePool(time, log);
        pool.Return(pool.Rent(In(first), default));
        Advance(0.5);
        var source = pool.Rent(In(second), default);

        Advance(second - 0.1);
        Assert.False(source.Token.IsCancellationRequested);
        Advance(0.1);
        Assert.True(source.Token.IsCancellationRequested);
    }

    [FullRunFact]
    public async Task No_deadline_is_missed_while_timers_of_earlier_uses_fire()
    {
        using var pool = new DeadlineSourcePool(TimeProvider.System, log);
        var random = new Random(1);
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(UseAsync)));

        async Task UseAsync()
        {
            for (var round = 0; round < 200; round++)
            {
                for (var use = 0; use < 20; use++)
                {
                    pool.Return(pool.Rent(Soon(), default));
                }

                var last = pool.Rent(Soon(), default);
                var fired = new TaskCompletionSource();
                await using var _ = last.Token.Register(fired.SetResult);
                await fired.Task;
            }
        }

        Deadline Soon()
        {
            lock (random)
            {
                return Deadline.After(
                    TimeProvider.System,
                    TimeSpan.FromMicroseconds(random.Next(5_000))
                );
            }
        }
    }

    [Fact]
    public void A_timer_set_for_an_already_ended_use_does_not_delay_a_later_deadline()
    {
        var halting = new HaltingTime(time);
        using var pool = new DeadlineSourcePool(halting, log);
        pool.Return(pool.Rent(In(1), default));
        var second = pool.Rent(In(10), default);
        halting.BeforeChange = () =>
        {
            // The timer's thread is about to set the timer for the second use.
            pool.Return(second);
            pool.Return(pool.Rent(In(2), default));
        };
        Advance(1);

        var last = pool.Rent(In(3), default);

        Assert.Same(second, last);
        Advance(3);
        Assert.True(last.Token.IsCancellationRequested);
    }

    [Fact]
    public void A_source_that_has_fired_is_not_reused()
    {
        using var pool = new DeadlineSourcePool(time, log);
        var first = pool.Rent(In(1), default);
        Advance(1);
        pool.Return(first);

        var second = pool.Rent(In(1), default);

        Assert.NotSame(first, second);
        Assert.False(second.Token.IsCancellationRequested);
    }

    [Fact]
    public void Cancelling_the_caller_of_an_earlier_use_does_not_cancel_a_reused_source()
    {
        using var caller = new CancellationTokenSource();
        using var pool = new DeadlineSourcePool(time, log);
        pool.Return(pool.Rent(In(1), caller.Token));
        var later = pool.Rent(In(1), default);

        caller.Cancel();

        Assert.False(later.Token.IsCancellationRequested);
    }

    [Fact]
    public void A_reused_source_does_not_invoke_callbacks_of_an_earlier_use()
    {
        var calls = 0;
        using var pool = new DeadlineSourcePool(time, log);
        var first = pool.Rent(In(1), default);
        first.Token.Register(() => calls++);
        pool.Return(first);

        pool.Rent(In(1), default);
        Advance(1);

        Assert.Equal(0, calls);
    }

    [Fact]
    public void An_already_cancelled_caller_token_cancels_the_source_immediately()
    {
        using var pool = new DeadlineSourcePool(time, log);

        var source = pool.Rent(In(1), new CancellationToken(canceled: true));

        Assert.True(source.Token.IsCancellationRequested);
    }

    [Fact]
    public void A_deadline_beyond_the_maximum_timer_duration_fires_on_time()
    {
        using var pool = new DeadlineSourcePool(time, log);
        var source = pool.Rent(Deadline.After(time, TimeSpan.FromDays(100)), default);

        time.Advance(TimeSpan.FromDays(99));
        Assert.False(source.Token.IsCancellationRequested);
        time.Advance(TimeSpan.FromDays(1));
        Assert.True(source.Token.IsCancellationRequested);
    }

    [Fact]
    public void The_pool_keeps_at_most_PooledMax_sources()
    {
        using var pool = new DeadlineSourcePool(time, log);
        var rented = Enumerable
            .Range(0, DeadlineSourcePool.PooledMax + 1)
            .Select(_ => pool.Rent(In(1), default))
            .ToList();
        rented.ForEach(pool.Return);

        var again = rented.Select(_ => pool.Rent(In(1), default)).ToList();

        Assert.Equal(DeadlineSourcePool.PooledMax, again.Intersect(rented).Count());
    }

    [Fact]
    public async Task A_cancellation_racing_with_Return_never_affects_the_next_use()
    {
        using var pool = new DeadlineSourcePool(TimeProvider.System, log);
        var far = Deadline.After(TimeProvider.System, TimeSpan.FromHours(1));
        for (var round = 0; round < 2_000; round++)
        {
            using var caller = new CancellationTokenSource();
            var source = pool.Rent(far, caller.Token);
            var cancelling = caller.CancelAsync();
            pool.Return(source);
            var next = pool.Rent(far, default);
            await cancelling;
            Assert.False(next.Token.IsCancellationRequested);
            pool.Return(next);
        }
    }

    /// <summary>A clock that runs a callback just before a timer is set.</summary>
    private sealed class HaltingTime(TimeProvider inner) : TimeProvider
    {
        public Action? BeforeChange { get; set; }

        public override long TimestampFrequency => inner.TimestampFrequency;

        public override long GetTimestamp() => inner.GetTimestamp();

        public override ITimer CreateTimer(
            TimerCallback callback,
            object? state,
            TimeSpan dueTime,
            TimeSpan period
        ) => new HaltingTimer(this, inner.CreateTimer(callback, state, dueTime, period));

        private sealed class HaltingTimer(HaltingTime time, ITimer inner) : ITimer
        {
            public bool Change(TimeSpan dueTime, TimeSpan period)
            {
                var before = time.BeforeChange;
                time.BeforeChange = null;
                before?.Invoke();
                return inner.Change(dueTime, period);
            }

            public void Dispose() => inner.Dispose();

            public ValueTask DisposeAsync() => inner.DisposeAsync();
        }
    }
}
