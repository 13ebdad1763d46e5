namespace Waverless.Invocations;

public sealed class HostTrafficTests
{
    [Fact]
    public void A_prefetchable_value_counts_as_no_round_trip_if_read_first()
    {
        var traffic = new HostTraffic();

        traffic.RecordRead(100, mayTravel: true);
        Assert.Equal((0, 100), (traffic.RoundTrips, traffic.BytesRead));

        traffic.RecordRead(100, mayTravel: true);
        Assert.Equal((1, 200), (traffic.RoundTrips, traffic.BytesRead));
    }

    [Fact]
    public void A_normal_read_and_any_later_read_count_as_round_trips()
    {
        var traffic = new HostTraffic();

        traffic.RecordRead(0, mayTravel: false);
        traffic.RecordRead(100, mayTravel: true);

        Assert.Equal((2, 100), (traffic.RoundTrips, traffic.BytesRead));
    }
}
