using System.Diagnostics;

namespace Waverless.Scripts.Sandboxes;

/// <summary>Predicts from a script's recent steps whether the next one is short.</summary>
/// <remarks>Threads update the history without a lock, because a lost update only costs time.</remarks>
internal sealed class StepPace
{
    /// <summary>Processor time above which a step is too long for the thread pool.</summary>
    public static readonly TimeSpan ShortMax = TimeSpan.FromMilliseconds(3);

    private const int PenaltyMax = 16;

    private static readonly TimeSpan BusyCall = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan BusyStepMax = TimeSpan.FromMicroseconds(250);

    // Number of short steps until the script counts as quick.
    private int _penalty = 1;
    private long _averageTicks;

    /// <summary>Round of the script's latest slice. Only for <see cref="ProcessorSlices"/>.</summary>
    public long Round { get; set; }

    /// <summary>Returns whether the next step of a call that has used the given time is short.</summary>
    /// <remarks>An endless series of medium steps would fill the thread pool like one long step.</remarks>
    public bool IsQuick(TimeSpan used) =>
        _penalty <= 0 && (used < BusyCall || _averageTicks < BusyStepMax.Ticks);

    public void Record(TimeSpan step)
    {
        _averageTicks += (step.Ticks - _averageTicks) / 4;
        _penalty = Math.Max(_penalty - 1, (int)Math.Min(step / ShortMax, PenaltyMax));
    }
}

/// <summary>A step on the current thread. The default value stands for no step.</summary>
internal struct Step(StepPace? pace)
{
    private readonly TimeSpan _processorStart = ThreadClock.Now;
    private readonly long _start = Stopwatch.GetTimestamp();

    public readonly StepPace? Pace => pace;

    /// <summary>Null until the step has yielded.</summary>
    public LongStep? Long { get; set; }

    public readonly TimeSpan Used => _start == 0 ? default : ThreadClock.Now - _processorStart;

    public readonly bool IsLong =>
        _start != 0
        && Stopwatch.GetElapsedTime(_start) > StepPace.ShortMax
        && Used > StepPace.ShortMax;

    /// <summary>Adds the processor time so far to the script's history, and returns that time.</summary>
    public readonly TimeSpan Record()
    {
        var (used, elapsed) = (ThreadClock.Now - _processorStart, Stopwatch.GetElapsedTime(_start));
        pace?.Record(used < elapsed ? used : elapsed);
        return used;
    }

    public readonly TimeSpan End()
    {
        Long?.Dispose();
        return Record();
    }
}
