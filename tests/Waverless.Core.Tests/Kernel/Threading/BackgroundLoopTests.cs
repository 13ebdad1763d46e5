using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Simulation;

namespace Waverless.Concurrency;

public sealed class BackgroundLoopTests
{
    private static readonly WorkKind Kind = new("test", "Testing", "Nothing.") { IsUrgent = true };
    private static readonly Backoff Delays = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5));

    private readonly SimClock _clock = new();
    private readonly List<double> _starts = [];
    private readonly BackgroundTasks _tasks;

    public BackgroundLoopTests() =>
        _tasks = new(_clock, TaskScheduler.Default, new(_clock, NullLogger.Instance), _clock, null);

    [Fact]
    public async Task Failures_double_the_delay_and_are_reported_until_a_round_succeeds()
    {
        var failed = Round.Failed("no");
        Round[] rounds =
        [
            failed,
            failed,
            Round.Retry,
            failed,
            Round.Later,
            failed,
            Round.Again,
            Round.Done,
        ];
        List<long> reported = [];

        var isDone = await DriveAsync(() =>
            new BackgroundLoop(_tasks, Delays, Kind, "x").RunAsync(() =>
            {
                reported.Add(_tasks.Health.Failing.Sum(work => work.Failures));
                return new(rounds[Record() - 1]);
            })
        );

        Assert.True(isDone);
        Assert.Equal([0, 1, 3, 7, 12, 13, 14, 14], _starts);
        Assert.Equal([0, 1, 2, 2, 3, 0, 1, 0], reported);
    }

    [Theory]
    [InlineData(typeof(InvalidOperationException))]
    [InlineData(typeof(OperationCanceledException))]
    public async Task A_transient_exception_is_retried_and_any_other_reaches_the_caller(Type type)
    {
        List<string> logged = [];
        var other = (Exception)Activator.CreateInstance(type)!;
        var loop = new BackgroundLoop(_tasks, Delays, Kind, "x")
        {
            IsTransient = failure => failure is IOException,
            OnFailure = failure => logged.Add(failure.Message),
        };

        await Assert.ThrowsAsync(
            type,
            () =>
                DriveAsync(() =>
                    loop.RetryAsync(() => throw (Record() == 1 ? new IOException("full") : other))
                )
        );

        Assert.Equal(["full"], logged);
        Assert.Equal("Testing x failed: full.", Assert.Single(_tasks.Health.Failing).Text);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stopped_or_unneeded_loop_ends_and_clears_its_failures(bool stopsNode)
    {
        var loop = new BackgroundLoop(_tasks, Delays, Kind, "x")
        {
            IsDelayed = true,
            While = () => stopsNode || _starts.Count < 2,
        };

        var isDone = await DriveAsync(() =>
            loop.RunAsync(() =>
            {
                if (Record() == 2 && stopsNode)
                {
                    _tasks.Stop();
                }

                return new(Round.Failed("no"));
            })
        );

        Assert.False(isDone);
        Assert.Equal([1, 2], _starts);
        Assert.Empty(_tasks.Health.Failing);
    }

    [Fact]
    public async Task A_cancellation_ends_every_wait_and_only_a_poll_throws()
    {
        using var stop = new CancellationTokenSource();
        var loop = new BackgroundLoop(_clock, Delays, stop.Token).RunAsync(() => new(Round.Later));
        var poll = new Poll(_clock, Delays).UntilAsync(() => false, stop.Token).AsTask();
        var wait = new TaskCompletionSource().Task.EndsWithinAsync(
            Delays.First,
            _clock,
            stop.Token
        );

        await stop.CancelAsync();

        Assert.False(await loop);
        Assert.False(await wait);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => poll);
    }

    [Theory]
    [InlineData(0, 9, false, "0")]
    [InlineData(4, 9, false, "0 1 3 4")]
    [InlineData(60, 3, false, "0 1 3")]
    [InlineData(60, 9, true, "0 1 3 7 12")]
    public async Task A_poll_ends_with_its_condition_its_timeout_or_its_last_attempt(
        int seconds,
        int attempts,
        bool succeeds,
        string starts
    )
    {
        var poll = new Poll(_clock, Delays)
        {
            Timeout = TimeSpan.FromSeconds(seconds),
            AttemptsMax = attempts,
        };

        Assert.Equal(
            succeeds,
            await DriveAsync(() =>
                poll.UntilAsync(() => Record() == 5, TestContext.Current.CancellationToken).AsTask()
            )
        );

        Assert.Equal(starts, string.Join(' ', _starts));
        Assert.Equal(_starts[^1], _clock.Elapsed.TotalSeconds);
    }

    [Fact]
    public void A_backoff_doubles_up_to_its_limit_without_an_overflow()
    {
        var random = new Random(1);
        for (var i = 0; i < 1_000; i++)
        {
            var (first, longest) = (
                random.NextInt64() >> random.Next(64),
                random.NextInt64() >> random.Next(64)
            );
            var attempts = random.Next(1, 100);
            Assert.Equal(
                Int128.Min((Int128)first << Math.Min(attempts - 1, 30), longest),
                new Backoff(new(first), new(longest)).After(attempts).Ticks
            );
        }
    }

    private int Record()
    {
        _starts.Add(_clock.Elapsed.TotalSeconds);
        return _starts.Count;
    }

    // Without a synchronization context, each timer continues the work on the thread that moves the clock.
    private Task<bool> DriveAsync(Func<Task<bool>> start) =>
        Task.Run(
            () =>
            {
                var work = start();
                while (!work.IsCompleted)
                {
                    Assert.True(_clock.TryAdvance(TimeSpan.FromHours(1)));
                }

                return work;
            },
            TestContext.Current.CancellationToken
        );
}
