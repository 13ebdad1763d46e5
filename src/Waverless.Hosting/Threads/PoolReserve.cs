namespace Waverless.Hosting.Threads;

/// <summary>
/// Raises the minimum size of the .NET thread pool by the number of threads that events occupy, in all
/// nodes of the process. Below its minimum, the pool starts threads without a delay. Thread-safe.
/// </summary>
internal static class PoolReserve
{
    private static readonly Lock Gate = new();
    private static int s_hostMinimum;
    private static int s_minimum;
    private static int s_added;
    private static int s_peak;

    /// <summary>Adds or removes threads. Returns false if the pool's settings do not allow that.</summary>
    public static bool TryChange(int threads)
    {
        lock (Gate)
        {
            ThreadPool.GetMinThreads(out var minimum, out var ports);
            if (minimum != s_minimum)
            {
                s_hostMinimum = s_minimum = minimum;
            }

            var added = s_added + threads;
            if (ThreadPool.SetMinThreads(s_hostMinimum + added, ports))
            {
                s_minimum = s_hostMinimum + added;
            }
            else if (threads > 0)
            {
                return false;
            }

            (s_added, s_peak) = (added, Math.Max(s_peak, added));
            if (s_peak - added > 4 * Environment.ProcessorCount)
            {
                s_peak = added;
                Shrink();
            }

            return true;
        }
    }

    /// <summary>
    /// Lowers the number of threads that the pool keeps active. A lower minimum does not do that, so
    /// hundreds of threads would compete for later short work. Lowering the maximum for a moment does.
    /// </summary>
    private static void Shrink()
    {
        ThreadPool.GetMaxThreads(out var maximum, out var ports);
        ThreadPool.GetAvailableThreads(out var available, out _);
        var needed = Math.Max(s_minimum, maximum - available + Environment.ProcessorCount);
        if (needed < maximum && ThreadPool.SetMaxThreads(needed, ports))
        {
            ThreadPool.SetMaxThreads(maximum, ports);
        }
    }
}
