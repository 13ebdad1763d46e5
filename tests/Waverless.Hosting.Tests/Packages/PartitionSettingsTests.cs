using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting.Packages;

/// <summary>Versions that would miss the data of their app are rejected, also after a restart.</summary>
public sealed class PartitionSettingsTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Action<HostApplicationBuilder> _settings;

    public PartitionSettingsTests() =>
        _settings = TestNode.Settings(("DataFolder", _folder["data"]));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_upload_that_changes_the_partition_count_of_stored_data_is_rejected()
    {
        await using (var node = await TestNode.StartAsync(_ => { }, _settings))
        {
            await InstallAsync(node, 16);
            await FillAsync(node);
            await RejectedAsync(() => InstallAsync(node, 32));
            Assert.Equal(16, PartitionsOf(node));
        }

        await using var next = await TestNode.StartAsync(_ => { }, _settings);
        Assert.Equal(16, PartitionsOf(next));
        await RejectedAsync(() => InstallAsync(next, 1));
        Assert.Equal("x", await next.Store("fn2").GetTextAsync("cart_7"));
    }

    [Fact]
    public async Task A_host_app_that_changes_the_partition_count_of_stored_data_fails_the_start()
    {
        Write(16);
        await using (var node = await StartOwnAsync())
        {
            await FillAsync(node);
        }

        Write(32);
        await RejectedAsync(StartOwnAsync);

        Write(16);
        await using var same = await StartOwnAsync();
        Assert.Equal("x", await same.Store("fn2").GetTextAsync("cart_7"));
    }

    [Fact]
    [ExpectsLog(LogId.PackageFileFailed)]
    public async Task A_damaged_partitions_file_does_not_prevent_a_start()
    {
        Write(16);
        await using (var node = await StartOwnAsync())
        {
            await FillAsync(node);
        }

        File.WriteAllText(_folder["data/packages/partitions.json"], "{");
        await using var same = await StartOwnAsync();
        Assert.Equal(16, PartitionsOf(same));
    }

    private static async Task FillAsync(TestNode node)
    {
        for (var i = 0; i < 20; i++)
        {
            await node.Store("fn2").SetTextAsync($"cart_{i}", "x");
        }
    }

    private static async Task RejectedAsync(Func<Task> deploy)
    {
        var rejected = await Assert.ThrowsAsync<AppRejectedException>(deploy);
        Assert.Contains("stored with 'partition: 16'", rejected.Message, StringComparison.Ordinal);
    }

    private static int PartitionsOf(TestNode node) =>
        node.Node.Catalog.Current.Apps["fn2"].Manifest.Partitions;

    private Task<TestNode> StartOwnAsync() =>
        TestNode.StartAsync(builder => builder.AddApps(_folder["own"]), _settings);

    private async Task InstallAsync(TestNode node, int partitions)
    {
        Write(partitions);
        var package = AppPackageReader.FromFolder(_folder["own/fn2"]);
        await node
            .Services.GetRequiredService<AppInstaller>()
            .InstallAsync(package, CancellationToken.None);
    }

    private void Write(int partitions)
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        File.AppendAllText(
            _folder["own/fn2/app.yaml"],
            $"    kvs: {{'cart_{{}}': {{ops: [get], partition: 0}}}}\npartition: {partitions}\n"
        );
    }
}
