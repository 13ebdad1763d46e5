using System.Diagnostics;
using System.Runtime;

namespace Scorecard;

/// <summary>
/// Runs both sides of a benchmark until the runtime has compiled them with all optimizations. A
/// fixed number of runs is not enough: a method is recompiled 100 ms after the last compilation of
/// other methods, and again with profile data.
/// </summary>
internal static class WarmUp
{
    /// <summary>Number of methods per second below which the compilation counts as complete.</summary>
    private const int QuietMethods = 20;

    private const int SecondsMin = 3;
    private const int SecondsMax = 30;

    /// <summary>Runs both sides alternately for 3 to 30 seconds, at least once each.</summary>
    public static async Task RunAsync(Func<Task> product, Func<Task> baseline)
    {
        var began = Stopwatch.GetTimestamp();
        double Seconds() => Stopwatch.GetElapsedTime(began).TotalSeconds;
        long compiled;
        do
        {
            compiled = JitInfo.GetCompiledMethodCount();
            var until = Seconds() + 1;
            do
            {
                await product();
                await baseline();
            } while (Seconds() < until);

            compiled = JitInfo.GetCompiledMethodCount() - compiled;
        } while (Seconds() < (compiled < QuietMethods ? SecondsMin : SecondsMax));
    }
}
