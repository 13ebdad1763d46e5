using CsCheck;
using Waverless.Binary;

namespace Waverless.Scheduling.Characters;

public sealed class LogBucketsTests
{
    /// <summary>
    /// The buckets must not change, because nodes of different versions exchange their counts.
    /// </summary>
    [Theory]
    [InlineData(-1, 0)]
    [InlineData(0, 0)]
    [InlineData(1, 1)]
    [InlineData(2, 5)]
    [InlineData(3, 7)]
    [InlineData(4, 9)]
    [InlineData(7, 12)]
    [InlineData(8, 13)]
    [InlineData(9, 13)]
    [InlineData(10, 14)]
    [InlineData(1_000, 40)]
    [InlineData(65_536, 65)]
    [InlineData(1_000_000, 80)]
    [InlineData(int.MaxValue, 124)]
    [InlineData(long.MaxValue, 124)]
    public void Known_values_keep_their_recorded_buckets(long value, int bucket) =>
        Assert.Equal(bucket, LogBuckets.Of(value));

    [Fact]
    public void The_middle_of_a_bucket_differs_from_its_values_by_at_most_an_eighth() =>
        Gen.Long[1, int.MaxValue]
            .Seeded()
            .Sample(value =>
            {
                var taken = LogBuckets.Middle(LogBuckets.Of(value));
                return Math.Abs(taken - value) <= value / 8.0;
            });

    [Fact]
    public void A_larger_value_never_maps_to_a_lower_bucket() =>
        Gen.Select(Gen.Long[0, int.MaxValue], Gen.Long[0, int.MaxValue])
            .Seeded()
            .Sample((a, b) => LogBuckets.Of(Math.Min(a, b)) <= LogBuckets.Of(Math.Max(a, b)));

    [Fact]
    public void The_middle_of_a_bucket_maps_to_that_bucket_or_at_most_three_below()
    {
        for (var bucket = 0; bucket < LogBuckets.Count; bucket++)
        {
            var back = LogBuckets.Of((long)LogBuckets.Middle(bucket));
            Assert.InRange(back, Math.Max(0, bucket - 3), bucket);
        }
    }
}
