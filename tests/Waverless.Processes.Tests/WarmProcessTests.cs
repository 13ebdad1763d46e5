using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Nodes;
using Waverless.Processes.Support;
using Waverless.Scheduling;
using Waverless.Scheduling.Warming;
using Waverless.Timers;

namespace Waverless.Processes;

public sealed class WarmProcessTests
{
    [Fact]
    [ExpectsLog(LogId.UsageUnreadable)]
    public async Task A_timer_starts_its_process_in_advance_despite_a_damaged_file()
    {
        var data = Directory.CreateTempSubdirectory("waverless-warming-");
        var file = Path.Combine(data.FullName, "warming.bin");
        await File.WriteAllTextAsync(file, "damaged");
        var package = ProcessPackage.OfFunctions(ProcessPackage.Manifest("pid"));
        await using (var host = await ProcessNode.StartAsync(package, data: data.FullName))
        {
            var node = host.Services.GetRequiredService<Node>();
            var app = (IWarmableApp)node.Catalog.Current.Apps["tested"].Loaded;
            node.Catalog.Current.Apps["tested"].Warmth.Usage!.StartMs = 20_000;
            var due = FunctionTimer.Once(DateTimeOffset.UtcNow.AddSeconds(59));
            await node.Timers("tested").SetAsync(new NamedTimer("one", "pid", due));
            await Eventually.HoldsAsync(() => Task.FromResult(app.MemoryBytes > 0));
            Assert.Equal(
                WarmReason.Timer,
                Assert.Single(node.Warming.Keeper.Reports()).Call!.Reason
            );
        }

        Assert.Contains("tested", await File.ReadAllTextAsync(file), StringComparison.Ordinal);
        data.Delete(recursive: true);
    }

    [Theory]
    [InlineData("IdleTimeout", true)]
    [InlineData("StartTimeout", false)]
    public void The_idle_timeout_is_fixed_only_if_it_is_configured(string setting, bool isFixed)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([
            new($"Waverless:Processes:{setting}", "00:05:00"),
        ]);
        builder.Services.AddWaverless();
        using var host = builder.Build();
        var options = host.Services.GetRequiredService<IOptions<WaverlessOptions>>().Value;
        Assert.Equal(isFixed, options.Processes.FixedIdleTimeout is not null);
    }
}
