namespace Waverless.Experiments.Load;

/// <summary>
/// Simulates callers that each wait for a response before they send the next call. This measures
/// the maximum throughput. The latencies do not represent those of independent users, because a
/// slow response delays the calls after it.
/// </summary>
internal sealed class ClosedLoop(ILoadTarget target, LatencyRecorder recorder, TimeProvider time)
{
    /// <summary>
    /// Action that a caller runs before each call. It is not included in the latency. Null if there
    /// is none.
    /// </summary>
    public Func<Task>? BeforeCall { get; init; }

    /// <summary>Sends calls until the given time, then waits for the remaining responses.</summary>
    /// <param name="callers">Number of concurrent callers.</param>
    /// <param name="until">Timestamp after which no call is started.</param>
    /// <param name="ct">Stops the callers early.</param>
    public Task RunAsync(int callers, long until, CancellationToken ct) =>
        Task.WhenAll(Enumerable.Range(0, callers).Select(_ => CallAsync(until, ct)));

    private async Task CallAsync(long until, CancellationToken ct)
    {
        // Yield so that all callers start, even if the first calls complete synchronously.
        await Task.Yield();
        while (time.GetTimestamp() < until && !ct.IsCancellationRequested)
        {
            if (BeforeCall is not null)
            {
                await BeforeCall();
            }

            var began = time.GetTimestamp();
            var failure = await target.CallAsync();
            recorder.Record(began, time.GetTimestamp(), failure);
        }
    }
}
