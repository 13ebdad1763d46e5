namespace Waverless.Concurrency;

/// <summary>
/// Repeats an attempt for a waiting caller. The first attempt starts at once, and no delay follows the last.
/// Exceptions reach the caller, also the cancellation of a delay.
/// </summary>
/// <param name="clock">Measures the delays and the timeout.</param>
/// <param name="delays">Delays between the attempts.</param>
internal sealed class Poll(TimeProvider clock, Backoff delays)
{
    /// <summary>Time after which no further delay begins. A delay ends at this time at the latest.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.MaxValue;

    public long AttemptsMax { get; init; } = long.MaxValue;

    /// <summary>Waits for a condition. Returns false if a limit is reached first.</summary>
    public ValueTask<bool> UntilAsync(Func<bool> isDone, CancellationToken ct = default) =>
        UntilAsync(() => new ValueTask<bool>(isDone()), ct);

    /// <inheritdoc cref="UntilAsync(Func{bool}, CancellationToken)"/>
    public ValueTask<bool> UntilAsync(
        Func<ValueTask<bool>> isDone,
        CancellationToken ct = default
    ) => RepeatAsync(isDone, static done => done, ct);

    /// <summary>Returns the first final result, or the last result if a limit is reached first.</summary>
    public async ValueTask<T> RepeatAsync<T>(
        Func<ValueTask<T>> attempt,
        Func<T, bool> isFinal,
        CancellationToken ct = default
    )
    {
        var began = clock.GetTimestamp();
        for (var attempts = 1L; ; attempts++)
        {
            var result = await attempt();
            var leftMs = Timeout.TotalMilliseconds - clock.GetElapsedTime(began).TotalMilliseconds;
            if (isFinal(result) || attempts >= AttemptsMax || leftMs <= 0)
            {
                return result;
            }

            // Task.Delay drops fractions of a millisecond, so a shorter rest would spin.
            var delayMs = Math.Min(delays.After(attempts).TotalMilliseconds, Math.Ceiling(leftMs));
            await Task.Delay(TimeSpan.FromMilliseconds(delayMs), clock, ct);
        }
    }
}
