using System.Diagnostics;
using System.Runtime;
using Scorecard.Children;

namespace Scorecard;

/// <summary>
/// Runs the sides of a benchmark until they are level. A fixed number of runs is not enough: a method is
/// recompiled 100 ms after the last compilation of other methods, and again with profile data.
/// </summary>
internal static class WarmUp
{
    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(500);

    public static TimeSpan Timeout { get; set; }

    /// <summary>Runs the sides in turns, at least once. Returns false if the timeout came first.</summary>
    public static async Task<bool> RunAsync(params Func<Task<double>>[] sides)
    {
        var clock = Stopwatch.StartNew();
        var pending = sides.Select(run => (Run: run, Windows: new List<double>())).ToList();
        do
        {
            foreach (var side in pending.ToArray())
            {
                var (compiled, began) = (await CompiledAsync(), clock.Elapsed);
                List<double> values = [];
                do
                {
                    values.Add(await side.Run());
                } while (clock.Elapsed - began < Window);

                side.Windows.Add(Statistics.Median(values));
                var seconds = (clock.Elapsed - began).TotalSeconds;
                if (Statistics.IsLevel(side.Windows, (await CompiledAsync() - compiled) / seconds))
                {
                    pending.Remove(side);
                }
            }
        } while (pending.Count > 0 && clock.Elapsed < Timeout);

        return pending.Count == 0;
    }

    private static async Task<long> CompiledAsync() =>
        JitInfo.GetCompiledMethodCount() + await ChildServers.CompiledMethodsAsync();
}
