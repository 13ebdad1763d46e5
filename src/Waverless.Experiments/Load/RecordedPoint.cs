using HdrHistogram;

namespace Waverless.Experiments.Load;

/// <summary>
/// Results of the calls that were scheduled for one interval of a benchmark run. An interval lasts
/// one second, or several seconds in long runs.
/// </summary>
internal sealed class RecordedPoint
{
    /// <summary>
    /// Latencies of successful calls, with two significant digits to save memory.
    /// </summary>
    public IntHistogram Latencies { get; } = new(1, TimeSpan.TicksPerHour, 2);

    public long Calls { get; set; }

    public long Errors { get; set; }
}
