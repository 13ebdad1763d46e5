using Harness.Nodes;

namespace Scorecard.Rows;

/// <summary>The cost of many partitions on one host. The calls come from host code, without HTTP.</summary>
internal sealed class PartitionsRow() : PostgresRow("postgres-partitions")
{
    private const int Rounds = 9;
    private const int Callers = 64;
    private const int Calls = 6_400;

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
        Task<double> ManyAsync() => many.RateAsync([node], Callers, Calls);
        Task<double> OneAsync() => one.RateAsync([node], Callers, Calls);
        await WarmUp.RunAsync(ManyAsync, OneAsync);
        return Line.From(
            "PostgreSQL, calls, 64 partitions on one host",
            "/s",
            await Comparison.RunAsync(Rounds, ManyAsync, OneAsync),
            Bar.RatioAtLeast(0.85),
            "the same app with one partition",
            many.Errors + one.Errors
        );
    }
}
