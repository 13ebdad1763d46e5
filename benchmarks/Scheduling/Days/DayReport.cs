using System.Globalization;

namespace Scheduling.Days;

/// <summary>Compares the policies for warm apps on simulated days.</summary>
internal static class DayReport
{
    /// <summary>Prints the results. Returns whether all bars are met.</summary>
    public static bool Print(int[] seeds)
    {
        CultureInfo.CurrentCulture = CultureInfo.InvariantCulture;
        Console.WriteLine(
            $"A day of {DayWorkload.Apps} apps, synthetic, from Azure's distributions. "
                + $"Seeds: {string.Join(' ', seeds)}"
        );
        var isMet = true;
        foreach (var name in (string[])["undeclared", "timers", "related"])
        {
            var days = Array.ConvertAll(
                seeds,
                seed => DayWorkload.Draw(seed, name != "undeclared", name == "related")
            );
            Console.WriteLine($"\n{name, -20}   GiB  cold starts  in advance  p75 cold  by seed");
            var ratio = Compare(days, "keep-alive 10 min", Baselines.KeepAlive);
            isMet &= Judge(ratio, ">= 2.5x", ratio >= 2.5);
            ratio = Compare(days, "hybrid histogram", Baselines.Hybrid);
            isMet &=
                name == "related" ? Judge(ratio, "> 1x", ratio > 1) : Judge(ratio, "none", true);
        }

        return isMet;
    }

    private static bool Judge(double ratio, string bar, bool isMet)
    {
        var text = double.IsInfinity(ratio) ? "no cold starts" : $"{ratio:F2}x fewer";
        Console.WriteLine($"  p75: {text}, bar {bar}{(isMet ? "" : ": MISSED")}");
        return isMet;
    }

    private static double Compare(
        List<DayApp>[] days,
        string name,
        Func<List<DayApp>, DayOutcome> baseline
    )
    {
        var theirs = days.Select(baseline).ToArray();
        var ours = new DayOutcome[days.Length];
        Parallel.For(0, days.Length, i => ours[i] = PolicyDay.Within(days[i], theirs[i].Bytes));
        return PrintLine(name, theirs) / PrintLine("Waverless", ours);
    }

    private static double PrintLine(string name, DayOutcome[] days)
    {
        var all = P75(days.SelectMany(day => day.ColdPercentages));
        Console.WriteLine(
            $"{name, -20}{days.Average(day => day.Bytes) / (1 << 30), 6:F1}"
                + $"{days.Average(day => day.ColdStarts), 13:F0}"
                + $"{days.Average(day => day.Prewarms), 12:F0}{all, 8:F1} %  "
                + string.Join(' ', days.Select(day => $"{P75(day.ColdPercentages):F1}"))
        );
        return all;
    }

    private static double P75(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return sorted[sorted.Length * 3 / 4];
    }
}
