using Waverless.Invocations;

namespace Waverless.Splitting;

/// <summary>Waits for the end of a run by reading its record.</summary>
/// <remarks>
/// The delay between two reads is a fraction of the time that the run has spent in its current step. The end
/// of a short run is therefore noticed at once, and a long run causes few reads.
/// </remarks>
internal static class RunWaiter
{
    private const int Fraction = 16;
    private const int DelayMsMin = 2;
    private const int DelayMsMax = 250;

    /// <summary>Returns the first record that has ended, or that is not of the expected run.</summary>
    /// <param name="read">Reads the latest run with the name.</param>
    /// <param name="expected">Null to wait for any run with the name.</param>
    /// <param name="delays">Measures the delays.</param>
    /// <param name="ct">Ends the wait.</param>
    public static async ValueTask<RunRecord?> WaitAsync(
        Func<ValueTask<RunRecord?>> read,
        RunId? expected,
        TimeProvider delays,
        CancellationToken ct
    )
    {
        var since = delays.GetTimestamp();
        (SplitRunState?, int?) phase = default;
        while (true)
        {
            try
            {
                var run = await read();
                if (
                    run?.State > SplitRunState.Ending
                    || (expected is not null && run?.Id != expected)
                )
                {
                    return run;
                }

                if (phase != (run?.State, run?.Current))
                {
                    phase = (run?.State, run?.Current);
                    since = delays.GetTimestamp();
                }
            }
            catch (InvocationRefusedException refused)
                when (refused.Status is InvocationStatus.Unavailable or InvocationStatus.NodeLost)
            {
                // The run continues when its partition is back.
            }

            var delayMs = (long)delays.GetElapsedTime(since).TotalMilliseconds / Fraction;
            var delay = TimeSpan.FromMilliseconds(Math.Clamp(delayMs, DelayMsMin, DelayMsMax));
            await Task.Delay(delay, delays, ct);
        }
    }
}
