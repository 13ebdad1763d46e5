using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>Hosts with <c>Waverless:DeadlineScale</c>.</summary>
public sealed class DeadlineScaleTests
{
    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("DeadlineScale=1", null, 2)]
    [InlineData("DeadlineScale=30", null, 60)]
    [InlineData("DeadlineScale=1", 4, 8)]
    [InlineData("PeerTimeout=00:00:02", 4, 2)]
    public void The_scale_changes_only_the_default_of_PeerTimeout(
        string setting,
        int? inCode,
        int seconds
    ) => Assert.Equal(seconds, Read(setting, inCode).PeerTimeout.TotalSeconds);

    [Theory]
    [InlineData(0)]
    [InlineData(31)]
    public void A_scale_outside_its_range_is_rejected(int scale)
    {
        var error = Assert.Throws<OptionsValidationException>(() =>
            Read($"DeadlineScale={scale}", null)
        );

        Assert.Contains("Waverless:DeadlineScale", Assert.Single(error.Failures));
    }

    [FullRunFact]
    [Alone]
    [ExpectsLog(Faults.Database | Faults.Peers | Faults.Store)]
    public async Task A_scaled_host_serves_no_stale_read_after_a_host_without_a_scale_has_taken_over()
    {
        Assert.Equal(1, TestDeadlines.Scale);
        var database = SharedServer.NewSchema();
        await using var slow = await PostgresHost.StartAsync(
            database,
            waverless => waverless.Configure(options => options.DeadlineScale = 30)
        );
        Assert.True((await slow.Store("shop").SetTextAsync("k", "old", Ct)).IsCommitted);

        // The constraint rejects the renewals of the first host, but not its removal.
        await SqlDatabase.RunAsync(
            database,
            "ALTER TABLE wv_node ADD CONSTRAINT stalled CHECK (node <> 1 OR NOT present) NOT VALID"
        );
        await using var other = await PostgresHost.StartAsync(database);
        await Eventually.HoldsAsync(() => other.Shards == 256);
        Assert.True((await other.Store("shop").SetTextAsync("k", "new", Ct)).IsCommitted);
        Assert.Equal(256, slow.Shards);

        var read = slow.Store("shop").GetTextAsync("k", Ct);
        await SqlDatabase.RunAsync(database, "ALTER TABLE wv_node DROP CONSTRAINT stalled");

        Assert.Equal("new", await read);
        Assert.Contains(
            other.Log,
            line => line.Contains("DeadlineScale", StringComparison.Ordinal)
        );
    }

    private static WaverlessOptions Read(string setting, int? inCode)
    {
        var services = new ServiceCollection();
        services.AddSingleton<IConfiguration>(
            new ConfigurationBuilder().AddCommandLine([$"Waverless:{setting}"]).Build()
        );
        services.AddWaverless(waverless =>
            waverless.Configure(options => options.DeadlineScale = inCode ?? options.DeadlineScale)
        );
        using var provider = services.BuildServiceProvider();
        return provider.GetRequiredService<IOptions<WaverlessOptions>>().Value;
    }
}
