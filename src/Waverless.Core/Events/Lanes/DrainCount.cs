namespace Waverless.Events;

/// <summary>Counts the processing loops (drains) of a lane, and limits their number.</summary>
internal sealed class DrainCount
{
    /// <summary>Maximum number of loops per lane that run functions.</summary>
    public const int RunningMax = 32;

    /// <summary>Maximum number of further loops, whose staged commits wait for their log entry.</summary>
    public const int StagedMax = 128;

    private int _staged;

    /// <summary>Number of loops. The lane's lock protects it.</summary>
    public int All { get; set; }

    /// <summary>Number of loops that may start. Negative if loops must end.</summary>
    public int Free => RunningMax + Math.Min(Volatile.Read(ref _staged), StagedMax) - All;

    /// <summary>Changes the number of loops with a staged commit. Thread-safe.</summary>
    public void AddStaged(int count) => Interlocked.Add(ref _staged, count);
}
