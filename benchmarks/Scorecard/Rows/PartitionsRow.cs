using Harness.Nodes;

namespace Scorecard.Rows;

/// <summary>The cost of many partitions on one host. The calls come from host code, without HTTP.</summary>
internal sealed class PartitionsRow() : PostgresRow("postgres-partitions")
{
    // Enough calls for a checkpoint of each partition.
    private const int Calls = 1_200_000;
    private const int Rounds = 6;
    private const int Callers = 64;
    private const int WarmUpCalls = 6_400;

    protected override async Task<Line> MeasureAsync(string database, TemporaryFolder data)
    {
        var (many, one) = (new PartitionedCalls("many", 64), new PartitionedCalls("one", 1));
        await using var node = await StartAsync(
            database,
            data,
            configure: waverless =>
            {
                many.AddTo(waverless, Callers, () => Task.CompletedTask);
                one.AddTo(waverless, Callers, () => Task.CompletedTask);
            }
        );
        Task<double> ManyAsync() => many.RateAsync([node], Callers, WarmUpCalls);
        Task<double> OneAsync() => one.RateAsync([node], Callers, WarmUpCalls);
        var isLevel = await WarmUp.RunAsync(ManyAsync, OneAsync);
        var rounds = await Comparison.AlternateAsync(
            Rounds,
            () => many.RateAsync([node], Callers, Calls / Rounds),
            () => one.RateAsync([node], Callers, Calls / Rounds)
        );

        // A median would leave out the rounds with checkpoints.
        static double Overall(double[] rates) => 1 / rates.Average(rate => 1 / rate);
        var (manyRate, oneRate) = (Overall(rounds[0]), Overall(rounds[1]));
        return Line.From(
            "PostgreSQL, calls, 64 partitions on one host",
            "/s",
            Comparison.Of(rounds[0], rounds[1]) with
            {
                Measured = manyRate,
                Baseline = oneRate,
                Ratio = manyRate / oneRate,
                IsLevel = isLevel,
            },
            Bar.RatioAtLeast(0.9),
            "the same app with one partition",
            many.Errors + one.Errors
        );
    }
}
