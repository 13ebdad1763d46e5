using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Maintenance;

namespace Waverless.Hosting.Packages;

/// <summary>Versions with other partition settings find their data, also after a restart.</summary>
public sealed class PartitionSettingsTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Action<HostApplicationBuilder> _settings;

    public PartitionSettingsTests() =>
        _settings = TestNode.Settings(("DataFolder", _folder["data"]));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_upload_that_changes_the_partition_count_moves_the_data()
    {
        await using (var node = await TestNode.StartAsync(_ => { }, _settings))
        {
            await InstallAsync(node, 16);
            await FillAsync(node);
            await InstallAsync(node, 32);
        }

        await using var next = await TestNode.StartAsync(_ => { }, _settings);
        await MovedAsync(next, 32);
        await InstallAsync(next, 1);
        await MovedAsync(next, 1);
    }

    [Fact]
    public async Task A_host_app_that_changes_the_partition_count_moves_the_data_after_the_start()
    {
        Write(16);
        await using (var node = await StartOwnAsync())
        {
            await FillAsync(node);
        }

        Write(32);
        await using var next = await StartOwnAsync();
        await MovedAsync(next, 32);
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

    [Fact]
    public void The_partitions_file_groups_new_plain_apps_but_stores_a_changed_layout_at_once()
    {
        var stored = Enumerable.Range(0, 300).Select(app => $"\"t{app}\": {{\"Partitions\": 1}}");
        File.WriteAllText(_folder[PartitionLayoutFile.Name], $"{{{string.Join(',', stored)}}}");
        var file = Open();
        file.Save("a", PartitionLayout.Single);
        file.Save("b", PartitionLayout.Single);
        Assert.NotNull(file.Find("a"));
        Assert.Null(Open().Find("a"));
        file.Save("c", PartitionLayout.Single);
        Assert.NotNull(Open().Find("a"));
        file.Save("d", new(4, []));
        Assert.Equal(4, Open().Find("d")!.Count);
        file.Save("d", PartitionLayout.Single);
        Assert.Equal(1, Open().Find("d")!.Count);

        PartitionLayoutFile Open() => new(_folder.Path, NullLogger.Instance);
    }

    private static async Task FillAsync(TestNode node)
    {
        for (var i = 0; i < 20; i++)
        {
            await node.Store("fn2").SetTextAsync($"cart_{i}", "x");
        }
    }

    private static int PartitionsOf(TestNode node) =>
        node.Node.Catalog.Current.Apps["fn2"].Partitions.Count;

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

    private static async Task MovedAsync(TestNode node, int partitions)
    {
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());
        Assert.Equal(partitions, PartitionsOf(node));
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal("x", await node.Store("fn2").GetTextAsync($"cart_{i}"));
        }

        var report = await node.Services.GetRequiredService<IStoreMaintenance>().VerifyAsync();
        Assert.Empty(report.Defects);
    }
}
