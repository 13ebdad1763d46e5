namespace Scheduling.Days;

/// <summary>An invocation.</summary>
/// <param name="AtMs">Time of arrival.</param>
/// <param name="RootMs">Time of arrival of the first call in the chain.</param>
/// <param name="HasNext">Whether the invocation starts the next app of its chain.</param>
internal readonly record struct DayCall(long AtMs, long RootMs, bool HasNext);

/// <summary>An app with one function. The next app in the list is its successor, if it has one.</summary>
internal sealed record DayApp(long Bytes, long StartMs, long RunMs, int Hop, bool HasTimer)
{
    public List<DayCall> Calls { get; } = [];
}

/// <summary>
/// Eight days of calls, synthetic, from Azure's distributions. Policies learn from seven days, and the
/// last day is measured.
/// </summary>
/// <remarks>
/// The quantiles summarize the distributions that ServerlessBench (SJTU IPADS, test case 11) derived
/// from Microsoft's Azure Functions trace of 2019.
/// </remarks>
internal static class DayWorkload
{
    public const int Apps = 200;
    public const long DayMs = TimeSpan.MillisecondsPerDay;
    public const long FromMs = 7 * DayMs;
    public const long UntilMs = FromMs + DayMs;

    private const double HopShare = 0.9;

    // The busiest tenth is capped at its lowest rate, to bound the simulation's run time.
    private static readonly (double, double)[] CallsPerDay =
    [
        (0, 1),
        (0.139, 1),
        (0.233, 2),
        (0.312, 5),
        (0.4, 19),
        (0.5, 74),
        (0.6, 252),
        (0.7, 433),
        (0.8, 1_226),
        (0.9, 4_504),
        (1, 4_504),
    ];

    // Coefficient of variation of the time between calls.
    private static readonly (double, double)[] Variation =
    [
        (0, 0),
        (0.227, 0),
        (0.3, 0.07),
        (0.4, 0.25),
        (0.5, 0.52),
        (0.6, 0.94),
        (0.7, 1.53),
        (0.8, 2.52),
        (0.9, 4.99),
        (0.95, 9.19),
        (1, 33),
    ];

    private static readonly (double, double)[] Megabytes =
    [
        (0, 90),
        (0.06, 100),
        (0.32, 120),
        (0.51, 140),
        (0.62, 170),
        (0.91, 210),
        (0.95, 240),
        (1, 405),
    ];

    private static readonly (double, double)[] RunMs =
    [
        (0, 1),
        (0.1, 20),
        (0.2, 80),
        (0.3, 180),
        (0.4, 365),
        (0.5, 670),
        (0.6, 1_155),
        (0.7, 2_125),
        (0.8, 4_835),
        (0.9, 16_555),
        (1, 42_295),
    ];

    // Cumulative share of the apps with 1, 2, 3 and 4 functions. Larger apps count as 5.
    private static readonly double[] Lengths = [0.503, 0.724, 0.819, 0.87, 1];

    /// <summary>Draws the apps and their calls.</summary>
    /// <param name="seed">Seed of the random numbers.</param>
    /// <param name="hasTimers">Whether apps with a constant interval declare a timer.</param>
    /// <param name="hasChains">Whether each function of a drawn app is an app in a declared chain.</param>
    public static List<DayApp> Draw(int seed, bool hasTimers, bool hasChains)
    {
        var (draws, apps) = (new Draws((ulong)seed), new List<DayApp>());
        while (apps.Count < Apps)
        {
            var meanMs = DayMs / Quantile(CallsPerDay, draws.Next());
            var variation = Quantile(Variation, draws.Next());
            var (first, length) = (apps.Count, hasChains ? 1 + draws.Index(Lengths) : 1);
            for (var hop = 0; hop < length && apps.Count < Apps; hop++)
            {
                var bytes = (long)Quantile(Megabytes, draws.Next()) << 20;
                var runMs = (long)Quantile(RunMs, draws.Next());
                apps.Add(
                    new(
                        bytes,
                        100 + draws.Below(301),
                        runMs,
                        hop,
                        hasTimers && variation == 0 && hop == 0
                    )
                );
            }

            var sigma = Math.Sqrt(Math.Log(1 + (variation * variation)));
            var gaps = new RunShape(meanMs / Math.Exp(sigma * sigma / 2), sigma);
            for (
                var rootMs = 1 + (draws.Next() * meanMs);
                rootMs < UntilMs;
                rootMs += draws.Lognormal(gaps)
            )
            {
                var (atMs, hasNext) = ((long)rootMs, true);
                for (var i = first; hasNext && atMs < UntilMs; atMs += apps[i++].RunMs)
                {
                    hasNext = i + 1 < apps.Count && draws.Next() < HopShare;
                    apps[i].Calls.Add(new(atMs, (long)rootMs, hasNext));
                }
            }
        }

        return apps;
    }

    private static double Quantile((double Share, double Value)[] points, double share)
    {
        var above = Array.FindIndex(points, point => point.Share >= share);
        var (low, high) = (points[above - 1], points[above]);
        return double.Lerp(low.Value, high.Value, (share - low.Share) / (high.Share - low.Share));
    }
}
