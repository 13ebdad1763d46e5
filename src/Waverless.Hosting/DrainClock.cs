using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Waverless.Hosting;

/// <summary>
/// Measures the drain timeout: the time that running work has to finish once the host begins to shut
/// down. The web server waits for its requests first, and then the node waits for its events. Both
/// waits share this one timeout. No wait uses up the host's shutdown timeout, which the services that
/// stop later need too.
/// </summary>
internal sealed class DrainClock : IDisposable
{
    /// <summary>Time after the drain timeout to respond to cancelled calls and hand over data.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(20);

    private readonly CancellationTokenSource _expired = new();
    private readonly TimeSpan _timeout;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly CancellationTokenRegistration _stopping;
    private TimeSpan? _shutdownTimeout;
    private long _began;
    private int _isRunning;

    public DrainClock(
        IOptions<WaverlessOptions> options,
        TimeProvider time,
        IHostApplicationLifetime? lifetime = null
    )
    {
        _timeout = options.Value.DrainTimeout;
        _time = time;
        _timer = time.CreateTimer(
            static self => ((DrainClock)self!).End(),
            this,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan
        );
        _stopping =
            lifetime?.ApplicationStopping.UnsafeRegister(
                static self => ((DrainClock)self!).Begin(),
                this
            )
            ?? default;
    }

    /// <summary>Time for work that begins to drain now. Valid after <see cref="Begin"/>.</summary>
    public TimeSpan Duration => Fit(_timeout);

    /// <summary>Cancelled when the drain timeout has passed.</summary>
    public CancellationToken Expired => _expired.Token;

    /// <summary>
    /// Raises <c>HostOptions.ShutdownTimeout</c> if its default would cut the drain timeout short.
    /// Keeps any other value, because the application has set it.
    /// </summary>
    public void FitShutdownTimeout(IServiceProvider services)
    {
        HostSettings.RaiseShutdownTimeout(services, _timeout + CloseTimeout);
        _shutdownTimeout = HostSettings.FindShutdownTimeout(services);
    }

    /// <summary>
    /// Shortens a wait that begins now, so that it leaves half of the remaining shutdown timeout, or
    /// <see cref="CloseTimeout"/> if that is less. Valid after <see cref="Begin"/>.
    /// </summary>
    public TimeSpan Fit(TimeSpan wait)
    {
        if (_shutdownTimeout is not { } total)
        {
            return wait;
        }

        var left = total - _time.GetElapsedTime(Volatile.Read(ref _began));
        var available = Math.Max(left.Ticks / 2, (left - CloseTimeout).Ticks);
        return TimeSpan.FromTicks(Math.Clamp(available, 0, wait.Ticks));
    }

    /// <summary>Starts the timeout. Later calls have no effect.</summary>
    public void Begin()
    {
        if (Interlocked.Exchange(ref _isRunning, 1) == 0)
        {
            Volatile.Write(ref _began, _time.GetTimestamp());
            _timer.Change(Duration, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>
    /// Stops the timer. The token source is not disposed, because running calls may still use its token.
    /// </summary>
    public void Dispose()
    {
        _stopping.Dispose();
        _timer.Dispose();
    }

    private void End()
    {
        try
        {
            _expired.Cancel();
        }
        catch (AggregateException)
        {
            // Ignore errors from cancellation callbacks. On a timer thread, they would end the
            // process.
        }
    }
}
