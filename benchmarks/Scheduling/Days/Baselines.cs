namespace Scheduling.Days;

/// <summary>Policies that decide for each app alone. Their starts in advance take no time.</summary>
internal static class Baselines
{
    private const long MinuteMs = 60_000;

    public static DayOutcome KeepAlive(List<DayApp> apps) => Run(apps, _ => (0, 10 * MinuteMs));

    public static DayOutcome Hybrid(List<DayApp> apps) => Run(apps, times => times.Window());

    private static DayOutcome Run(List<DayApp> apps, Func<HybridHistogram, (long, long)> windowOf)
    {
        var outcome = new DayOutcome();
        foreach (var (index, app) in apps.Index())
        {
            var (times, endMs) = (new HybridHistogram(), 0L);
            foreach (var atMs in app.Calls.Select(call => call.AtMs).Append(DayWorkload.UntilMs))
            {
                var (idleMs, isCold) = (atMs - endMs, endMs == 0);
                if (endMs > 0 && idleMs > 0)
                {
                    if (atMs >= DayWorkload.FromMs)
                    {
                        var (loadMs, unloadMs) = windowOf(times);
                        isCold = idleMs < loadMs || idleMs > unloadMs;
                        outcome.AddMemory(
                            app.Bytes,
                            endMs + loadMs,
                            endMs + Math.Min(idleMs, unloadMs)
                        );
                        outcome.Prewarms += loadMs > 0 && idleMs >= loadMs ? 1 : 0;
                    }

                    times.Add(idleMs);
                }

                outcome.AddCall(index, atMs, isCold);
                outcome.AddMemory(app.Bytes, Math.Max(atMs, endMs), atMs + app.RunMs);
                endMs = atMs + app.RunMs;
            }
        }

        return outcome;
    }

    /// <summary>
    /// The hybrid histogram policy of Shahrad et al., "Serverless in the Wild" (USENIX ATC 2020). The
    /// mean idle time replaces the ARIMA forecast, which converges to it for independent idle times.
    /// </summary>
    private sealed class HybridHistogram
    {
        private const int Minutes = 240;

        private readonly int[] _bins = new int[Minutes];
        private int _inside;
        private int _outside;
        private double _squares;
        private double _sumMs;

        public void Add(long idleMs)
        {
            _sumMs += idleMs;
            if (idleMs < Minutes * MinuteMs)
            {
                _squares += (2 * _bins[idleMs / MinuteMs]++) + 1;
                _inside++;
            }
            else
            {
                _outside++;
            }
        }

        /// <summary>Returns the idle times at which the app is loaded and unloaded.</summary>
        public (long, long) Window()
        {
            if (_outside > _inside)
            {
                var forecastMs = _sumMs / (_inside + _outside);
                return ((long)(0.85 * forecastMs), (long)(1.15 * forecastMs));
            }

            // A histogram without a clear shape is not representative.
            return _inside < 3 || Math.Sqrt((_squares * Minutes / _inside / _inside) - 1) < 2
                ? (0, Minutes * MinuteMs)
                : (
                    (long)(0.9 * BinOf(0.05) * MinuteMs),
                    (long)(1.1 * (BinOf(0.99) + 1) * MinuteMs)
                );
        }

        private int BinOf(double share)
        {
            var seen = 0;
            return Array.FindIndex(_bins, count => (seen += count) >= share * _inside);
        }
    }
}
