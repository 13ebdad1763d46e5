using Waverless.Scheduling.Loads;

namespace Waverless.Hosting;

/// <summary>
/// Measures the shares of the machine's processors and memory that this process uses.
/// </summary>
internal sealed class ProcessUsage(TimeProvider time)
{
    private readonly CpuShare _cpu = new(time);

    /// <summary>
    /// Returns this process's CPU usage since the previous call and its current memory usage, each as
    /// a fraction of the available amount. Not thread-safe.
    /// </summary>
    public NodeUsage Read() => new((float)_cpu.Sample(), MemoryShare());

    /// <summary>
    /// Returns the used share of the memory that the container or the machine provides.
    /// </summary>
    private static float MemoryShare() =>
        MemoryLimit.Bytes is { } limit
            ? (float)Math.Clamp((double)Environment.WorkingSet / limit, 0, 1)
            : 0;
}
