using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Waverless.Concurrency;
using Waverless.Kv;

namespace Waverless.Flow;

/// <summary>Dependencies of the named limits of a node.</summary>
/// <param name="time">Clock of the node.</param>
internal sealed class LimitParts(TimeProvider time)
{
    private static readonly TimeSpan DurationMax = TimeSpan.FromDays(36_500);

    private readonly long _origin = time.GetTimestamp();

    public TimeProvider Time => time;

    /// <summary>Provides precise timers. A late timer wastes a part of each period.</summary>
    public required TimeProvider AlarmTime { get; init; }

    public required BackgroundTasks Tasks { get; init; }

    public required IStorageEngine Engine { get; init; }

    public required IMeterFactory Meters { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    public required ulong BootId { get; init; }

    /// <summary>Whether a test controls the clock. Rates then need no margin for jitter.</summary>
    public bool IsClockFrozen { get; init; }

    /// <summary>Number of keys of one limit that can be in use on the node.</summary>
    public int KeysMax { get; init; } = LimitState.KeysMax;

    /// <summary>Null on a single node. Set before the node starts.</summary>
    public ICreditPeers? Peers { get; set; }

    /// <summary>Null in a cluster, and on a node without limits.</summary>
    public StoredHolds? Holds { get; set; }

    /// <summary>Guards the buckets, waiters and credit of all limits.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Monotonic time in ticks. The time 0 is long past.</summary>
    public long Now => time.GetElapsedTime(_origin).Ticks + TimeSpan.TicksPerDay;

    /// <summary>Converts a duration to ticks that can be added to a time without overflow.</summary>
    public static long TicksOf(TimeSpan duration) =>
        Math.Clamp(duration.Ticks, 0, DurationMax.Ticks);
}
