namespace Waverless.Diagnostics;

public sealed class TimeBucketsTests
{
    [Fact]
    public void Duration_buckets_are_fine_grained_from_100_microseconds_to_10_seconds()
    {
        var bounds = TimeBuckets
            .FromMicroseconds.HistogramBucketBoundaries!.Where(bound => bound is >= 1e-4 and <= 10)
            .ToList();

        Assert.Equal((1e-4, 10), (bounds[0], bounds[^1]));
        Assert.All(
            bounds.Zip(bounds.Skip(1)),
            pair => Assert.InRange(pair.Second / pair.First, 1, 2.6)
        );
    }
}
