using Waverless.Diagnostics.Runs;

namespace Waverless.Hosting.Views;

/// <summary>
/// Measures the mean processor usage of this process since the previous call, and its memory. Calls
/// within one second of a measurement return the same processor usage. Thread-safe.
/// </summary>
internal sealed class ProcessMeter(TimeProvider time)
{
    private static readonly TimeSpan MinSampleInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly CpuShare _cpu = new(time);
    private double _share;

    public ProcessLoad Read()
    {
        lock (_lock)
        {
            if (_cpu.Elapsed >= MinSampleInterval)
            {
                _share = _cpu.Sample();
            }

            return new ProcessLoad(_share, Environment.WorkingSet);
        }
    }
}
