using System.Globalization;
using Waverless.Flow;

namespace Waverless.Invocations;

/// <summary>Details of the status <see cref="InvocationStatus.Throttled"/>.</summary>
/// <param name="Delay">Time until a retry can succeed.</param>
/// <param name="IsRequested">Whether code has asked for the delay, and no limit has applied it yet.</param>
internal sealed record Throttle(TimeSpan Delay, bool IsRequested)
{
    private const double DelayMsMin = 100;
    private const double DelayMsDefault = 1_000;
    private const double DelayMsMax = TimeSpan.MillisecondsPerDay;

    public static Throttle Default { get; } = FromMs(null, isRequested: false);

    /// <inheritdoc cref="RetryLaterException.IsForKey"/>
    public bool IsForKey { get; init; }

    public long DelayMs => (long)Delay.TotalMilliseconds;

    public static Throttle FromMs(double? delayMs, bool isRequested) =>
        new(
            TimeSpan.FromMilliseconds(
                Math.Ceiling(Math.Clamp(delayMs ?? DelayMsDefault, DelayMsMin, DelayMsMax))
            ),
            isRequested
        );

    /// <summary>Reads seconds or an HTTP date. Any other text gives the default delay.</summary>
    public static Throttle Parse(string? retryAfter, DateTimeOffset now)
    {
        var culture = CultureInfo.InvariantCulture;
        double? delayMs =
            double.TryParse(retryAfter, NumberStyles.Float, culture, out var seconds)
            && !double.IsNaN(seconds)
                ? seconds * 1_000
            : DateTimeOffset.TryParseExact(
                retryAfter?.Trim(),
                "r",
                culture,
                DateTimeStyles.None,
                out var time
            )
                ? (time - now).TotalMilliseconds
            : null;
        return FromMs(delayMs, isRequested: true);
    }

    /// <summary>Returns the retry that an exception asks for. Null if it contains a real failure.</summary>
    public static Throttle? Of(Exception exception, TimeProvider time)
    {
        switch (exception)
        {
            case RetryLaterException later:
                var delay = later.Delay ?? (later.Time - time.GetUtcNow());
                return FromMs(delay?.TotalMilliseconds, isRequested: true) with
                {
                    IsForKey = later.IsForKey,
                };
            case InvocationRefusedException { Status: InvocationStatus.Throttled } refused:
                return refused.Throttle ?? Default;
            case AggregateException several:
                // Parallel loops cancel their other work after the first exception.
                var all = several
                    .Flatten()
                    .InnerExceptions.Where(one => one is not OperationCanceledException)
                    .Select(one => Of(one, time))
                    .ToList();
                return all.Contains(null) ? null : all.MaxBy(one => one!.Delay);
            default:
                return null;
        }
    }

    public InvocationResult ToResult(string reason = "A later retry was requested.") =>
        InvocationResult.Fail(InvocationStatus.Throttled, reason) with
        {
            Throttle = this,
        };
}
