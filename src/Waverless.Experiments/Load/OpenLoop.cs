namespace Waverless.Experiments.Load;

/// <summary>
/// Sends calls at a constant rate without waiting for responses. Latency is measured from each
/// call's scheduled time, so a stall of the target affects every call scheduled during the stall.
/// </summary>
/// <param name="target">Target of the calls.</param>
/// <param name="recorder">Records the result of each call.</param>
/// <param name="time">The clock.</param>
/// <param name="pace">Waits until a call is due.</param>
internal sealed class OpenLoop(
    ILoadTarget target,
    LatencyRecorder recorder,
    TimeProvider time,
    IPace pace
)
{
    /// <summary>
    /// Maximum number of pending calls. Calls that exceed it are not sent and count as dropped.
    /// </summary>
    public const int PendingMax = 10_000;

    private readonly TaskCompletionSource _completed = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    // Number of pending calls, plus 1 while Send is running. The extra 1 keeps the count above 0
    // until the last call has been sent.
    private int _pending = 1;

    /// <summary>
    /// Sends the calls on the current thread. Returns after the last call was sent.
    /// </summary>
    /// <param name="from">Timestamp at which the first call is due.</param>
    /// <param name="calls">Number of calls.</param>
    /// <param name="perSecond">Number of calls per second.</param>
    /// <param name="ct">Stops sending early.</param>
    /// <returns>A task that completes when all calls have ended.</returns>
    public Task Send(long from, long calls, double perSecond, CancellationToken ct)
    {
        var ticksPerCall = time.TimestampFrequency / perSecond;
        for (var call = 0L; call < calls && !ct.IsCancellationRequested; call++)
        {
            var due = from + (long)(call * ticksPerCall);
            pace.WaitUntil(due);
            if (Interlocked.Increment(ref _pending) > PendingMax + 1)
            {
                recorder.Record(due, time.GetTimestamp(), LatencyRecorder.Dropped);
                CompleteOne();
                continue;
            }

            _ = CallAsync(due);
        }

        CompleteOne();
        return _completed.Task;
    }

    private async Task CallAsync(long due)
    {
        var failure = await target.CallAsync();
        recorder.Record(due, time.GetTimestamp(), failure);
        CompleteOne();
    }

    private void CompleteOne()
    {
        if (Interlocked.Decrement(ref _pending) == 0)
        {
            _completed.SetResult();
        }
    }
}
