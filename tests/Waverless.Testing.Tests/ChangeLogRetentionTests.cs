using Microsoft.Extensions.DependencyInjection;
using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.Testing;

public sealed class ChangeLogRetentionTests
{
    [Theory]
    [InlineData(null, 7)]
    [InlineData(2, 2)]
    public async Task A_new_change_log_keeps_commits_for_seven_days_or_the_set_time(
        int? set,
        int days
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.Configure(options => options.ChangeLogRetention = set * TimeSpan.FromDays(1))
        );
        await host.Store("a").SetTextAsync("key", "old");
        await host.Store("a").SetTextAsync("key", "new");
        var first = await FirstOfLogAsync();

        await host.AdvanceAsync(TimeSpan.FromDays(days) - TimeSpan.FromHours(1));
        Assert.Equal(first, await FirstOfLogAsync());

        await host.AdvanceAsync(TimeSpan.FromHours(3));
        Assert.Equal(first + 1, await FirstOfLogAsync());

        async Task<ulong> FirstOfLogAsync()
        {
            var statistics = await host
                .Services.GetRequiredService<IStoreMaintenance>()
                .GetStatisticsAsync();
            return statistics.Partitions.Single(one => one.Id.App == "a").ChangeLog.First;
        }
    }
}
