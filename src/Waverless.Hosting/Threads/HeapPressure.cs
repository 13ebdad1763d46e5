using System.Diagnostics;
using Waverless.Concurrency;

namespace Waverless.Hosting.Threads;

/// <summary>Lowers the number of event threads while they keep filling the heap. Not thread-safe.</summary>
/// <remarks>
/// A thread that waits for the garbage collector looks blocked, and would be replaced. Each further thread
/// keeps large pooled buffers, and so causes further collections.
/// </remarks>
internal sealed class HeapPressure(MemoryBudget budget)
{
    private const long BytesPerThread = 32 << 20;
    private const int ThreadsMin = 8;

    /// <summary>Longest time between full collections of a filled heap at which the limit holds.</summary>
    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(2);

    private int _collections;
    private long? _since;

    /// <summary>The current limit. The maximum value if there is none.</summary>
    public int ThreadsMax { get; private set; } = int.MaxValue;

    public void Sample() =>
        Add(GC.CollectionCount(2), GC.GetTotalMemory(false), Stopwatch.GetTimestamp());

    /// <summary>Adds the number of full collections and the size of the heap at a time.</summary>
    public void Add(int collections, long heapBytes, long timestamp)
    {
        var isRecent =
            _since is { } since && Stopwatch.GetElapsedTime(since, timestamp) <= Duration;
        var hasCollected = collections != _collections && heapBytes > budget.HeapBytes / 8;
        if (!isRecent)
        {
            ThreadsMax = int.MaxValue;
        }
        else if (hasCollected)
        {
            ThreadsMax = (int)
                Math.Clamp(budget.HeapBytes / BytesPerThread, ThreadsMin, int.MaxValue);
        }

        _since = hasCollected ? timestamp : _since;
        _collections = collections;
    }
}
