namespace Waverless.Invocations;

public sealed class HostTrafficTests
{
    [Fact]
    public void What_travels_with_its_event_is_no_round_trip_if_it_is_read_first()
    {
        var traffic = new HostTraffic();

        traffic.RecordRead(100, mayTravel: true);
        Assert.Equal((0, 100), (traffic.RoundTrips, traffic.BytesRead));

        traffic.RecordRead(100, mayTravel: true);
        Assert.Equal((1, 200), (traffic.RoundTrips, traffic.BytesRead));
    }

    [Fact]
    public void Whatever_else_is_read_is_a_round_trip()
    {
        var traffic = new HostTraffic();

        traffic.RecordRead(0, mayTravel: false);
        traffic.RecordRead(100, mayTravel: true);

        Assert.Equal((2, 100), (traffic.RoundTrips, traffic.BytesRead));
    }
}
