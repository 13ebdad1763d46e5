using HOST_NAMESPACE;

namespace Company.Tests;

public sealed class SensorTests
{
    [Fact]
    public async Task Each_value_is_reported()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var host = await WaverlessTestHost.StartAsync<SensorFunctions>(ct: ct);

        await host.AdvanceAsync(TimeSpan.FromMinutes(1), ct);

        Assert.Equal(6, host.Invocations.Of("sensor/report").Count);
    }
}
