namespace Scorecard;

/// <summary>
/// Medians of rounds that alternate between the platform and the baseline. The reported ratio is
/// the median of the ratios of all rounds, because the speed of the machine may vary between
/// rounds.
/// </summary>
internal sealed record Comparison(double Measured, double Baseline, double Ratio)
{
    /// <summary>Raises the number of rounds of the current benchmark.</summary>
    public static int RoundsMin { get; set; }

    public double? MeasuredSpread { get; init; }

    public double? BaselineSpread { get; init; }

    /// <summary>Whether both sides became level. Null if they were not warmed up.</summary>
    public bool? IsLevel { get; init; }

    /// <summary>Warms both sides until they are level, and then runs them alternately.</summary>
    public static async Task<Comparison> RunAsync(
        int rounds,
        Func<Task<double>> product,
        Func<Task<double>> baseline
    )
    {
        var isLevel = await WarmUp.RunAsync(product, baseline);
        var values = await AlternateAsync(rounds, product, baseline);
        return Of(values[0], values[1]) with { IsLevel = isLevel };
    }

    /// <summary>Compares work that does not warm up, such as starts. Discards one round.</summary>
    public static async Task<Comparison> ColdAsync(
        int rounds,
        Func<Task<double>> product,
        Func<Task<double>> baseline
    )
    {
        var values = await AlternateAsync(rounds + 1, product, baseline);
        return Of(values[0][1..], values[1][1..]);
    }

    /// <summary>Returns the values by side and round. Each round begins with the next side.</summary>
    public static async Task<double[][]> AlternateAsync(
        int rounds,
        params Func<Task<double>>[] sides
    )
    {
        rounds = Math.Max(rounds, RoundsMin);
        var values = sides.Select(_ => new double[rounds]).ToArray();
        for (var round = 0; round < rounds; round++)
        {
            for (var step = 0; step < sides.Length; step++)
            {
                var side = (round + step) % sides.Length;
                values[side][round] = await sides[side]();
            }
        }

        return values;
    }

    public static Comparison Of(double[] measured, double[] baseline) =>
        new(
            Median(measured),
            Median(baseline),
            Median([.. measured.Zip(baseline, (ours, theirs) => ours / theirs)])
        )
        {
            MeasuredSpread = Statistics.Spread(measured),
            BaselineSpread = Statistics.Spread(baseline),
        };

    public static double Median(double[] values) => Statistics.Median(values);

    /// <summary>Subtracts the baseline from the measured value. The spreads are unchanged.</summary>
    public Comparison Added() =>
        this with
        {
            Measured = Measured - Baseline,
            Ratio = (Measured - Baseline) / Baseline,
        };
}
