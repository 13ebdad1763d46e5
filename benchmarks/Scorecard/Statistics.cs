namespace Scorecard;

/// <summary>Statistics of rounds and warm-ups. The scripts in Peers have the same rules.</summary>
internal static class Statistics
{
    public static double Median(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        return (sorted[(sorted.Length - 1) / 2] + sorted[sorted.Length / 2]) / 2;
    }

    /// <summary>
    /// Returns the range without the lowest and the highest tenth, divided by the median. Null for a
    /// single value, and if the median is zero.
    /// </summary>
    public static double? Spread(IEnumerable<double> values)
    {
        var sorted = values.Order().ToArray();
        var (cut, median) = (sorted.Length / 10, Median(sorted));
        return sorted.Length == 1 || median == 0
            ? null
            : (sorted[^(cut + 1)] - sorted[cut]) / median;
    }

    public static bool IsNoisy(double? spread) => spread > 0.15;

    /// <summary>
    /// Returns whether the last two windows are within 5 % of the two before, and the compiler is quiet.
    /// The values alone are not enough, because they are also steady while the runtime collects profiles.
    /// </summary>
    public static bool IsLevel(IReadOnlyList<double> windows, double methodsPerSecond) =>
        methodsPerSecond < 20
        && windows is [.., var first, var second, var third, var fourth]
        && Math.Abs(third + fourth - first - second) <= 0.05 * (first + second);
}
