using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Hosting.Packages;
using Waverless.Hosting.Support;
using Waverless.Runtime;

namespace Waverless.Hosting;

public sealed class UploadTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Action<HostApplicationBuilder> _settings;

    public UploadTests() => _settings = TestNode.Settings(("DataFolder", _folder["data"]));

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_upload_survives_a_restart()
    {
        var package = TestPackages.Hello("uploaded", file: "text");
        await UploadAsync(package);
        await using var node = await TestNode.StartAsync(_ => { }, _settings);
        Assert.Equal(package.ContentHash, HashOf(node, "fn2"));
        Assert.Contains("hello world", await node.CallAsync("fn2/fn2"), StringComparison.Ordinal);
        Assert.Equal("text", File.ReadAllText(_folder["data/files/fn2/text.txt"]));
    }

    [Fact]
    public async Task An_upload_wins_until_the_hosts_own_version_changes()
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        var own = AppPackageReader.FromFolder(_folder["own/fn2"]);
        var upload = TestPackages.Hello("2");
        await UploadAsync(upload);
        Assert.Equal(upload.ContentHash, await RestartAsync());

        TestPackages.WriteHello(_folder["own/fn2"], "3");
        var newer = AppPackageReader.FromFolder(_folder["own/fn2"]);
        Assert.Equal(newer.ContentHash, await RestartAsync());

        // Version 1 becomes active again, and not the upload that had replaced it.
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        Assert.Equal(own.ContentHash, await RestartAsync());
    }

    [Fact]
    public async Task A_rejected_upload_changes_nothing()
    {
        await using var node = await TestNode.StartAsync(_ => { }, _settings);
        var installer = node.Services.GetRequiredService<AppInstaller>();
        var good = TestPackages.Hello("1", file: "first");
        await installer.InstallAsync(good, CancellationToken.None);
        var before = Snapshot();
        var bad = TestPackages.Of(
            "fn2",
            "fns:\n  fn2:\n    http.post: {call: indirect}\n",
            ("app.wasm", "not wasm"),
            ("files/text.txt", "second")
        );
        await Assert.ThrowsAsync<AppRejectedException>(() =>
            installer.InstallAsync(bad, CancellationToken.None)
        );
        Assert.Equal(before, Snapshot());
        Assert.Equal(good.ContentHash, HashOf(node, "fn2"));
        Assert.Contains("hello world", await node.CallAsync("fn2/fn2"), StringComparison.Ordinal);

        string Snapshot() =>
            string.Join(
                '\n',
                Directory
                    .EnumerateFiles(_folder["data/packages"], "*", SearchOption.AllDirectories)
                    .Order(StringComparer.Ordinal)
                    .Append(File.ReadAllText(_folder["data/files/fn2/text.txt"]))
            );
    }

    [Fact]
    public async Task Uploading_the_same_version_twice_stores_one_zip()
    {
        await using var node = await TestNode.StartAsync(_ => { }, _settings);
        var installer = node.Services.GetRequiredService<AppInstaller>();
        var package = TestPackages.Hello("1");
        await installer.InstallAsync(package, CancellationToken.None);
        await installer.InstallAsync(package, CancellationToken.None);
        Assert.Single(Directory.EnumerateFiles(_folder["data/packages/fn2"], "*.zip"));
    }

    [Fact]
    public async Task Concurrent_uploads_of_the_same_version_leave_one_copy_loaded()
    {
        var runtime = new CountedRuntime();
        await using var node = await TestNode.StartAsync(
            w => w.UseMemory(),
            builder => builder.Services.AddSingleton<IFunctionRuntime>(runtime)
        );
        var installer = node.Services.GetRequiredService<AppInstaller>();
        var held = new TaskCompletionSource();
        runtime.Gate = held.Task;
        var slow = installer.InstallAsync(HeldRuntime.Package(), CancellationToken.None);
        runtime.Gate = Task.CompletedTask;
        await installer.InstallAsync(HeldRuntime.Package(), CancellationToken.None);
        held.SetResult();
        await slow;

        // A deployment does not wait until the unused copy is unloaded.
        await Eventually.HoldsAsync(() => runtime.Loaded == 1);
    }

    [Fact]
    public async Task Concurrent_uploads_leave_one_active_version_and_five_stored_versions()
    {
        string current;
        await using (var node = await TestNode.StartAsync(_ => { }, _settings))
        {
            var installer = node.Services.GetRequiredService<AppInstaller>();
            var packages = Enumerable.Range(0, 8).Select(i => TestPackages.Hello($"{i}")).ToList();
            await Task.WhenAll(
                packages.Select(p =>
                    Task.Run(() => installer.InstallAsync(p, CancellationToken.None))
                )
            );
            current = HashOf(node, "fn2");
            var files = Directory
                .EnumerateFiles(_folder["data/packages/fn2"])
                .Select(file => Path.GetFileName(file))
                .ToList();
            Assert.Equal(PackageFolder.VersionsMax + 1, files.Count);
            Assert.Contains(current + ".zip", files);
            Assert.Contains("current.json", files);
        }

        await using var next = await TestNode.StartAsync(_ => { }, _settings);
        Assert.Equal(current, HashOf(next, "fn2"));
    }

    [Theory]
    [InlineData("current.json", "")]
    [InlineData("current.json", "null")]
    [InlineData("current.json", "{\"Hash\": 7}")]
    [InlineData("current.json", "{\"Hash\": \"../../../../etc\"}")]
    [InlineData("*.zip", "")]
    [InlineData("*.zip", "PK not a zip")]
    [ExpectsLog(LogId.UploadNotLoaded)]
    public async Task A_damaged_upload_is_logged_and_the_hosts_own_version_runs(
        string pattern,
        string content
    )
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        await UploadAsync(TestPackages.Hello("2"));
        var file = Directory.EnumerateFiles(_folder["data/packages/fn2"], pattern).Single();
        File.WriteAllText(file, content);
        await using var node = await TestNode.StartAsync(AddOwn, _settings);
        var own = AppPackageReader.FromFolder(_folder["own/fn2"]);
        Assert.Equal(own.ContentHash, HashOf(node, "fn2"));
        Assert.Contains(
            node.Log.Of(LogLevel.Error),
            message => message.Contains(file, StringComparison.Ordinal)
        );
        Assert.Equal(content, File.ReadAllText(file));
    }

    [Fact]
    [ExpectsLog(LogId.UploadNotLoaded)]
    public async Task An_upload_with_a_missing_zip_is_logged_and_skipped()
    {
        await UploadAsync(TestPackages.Hello("2"));
        File.Delete(Directory.EnumerateFiles(_folder["data/packages/fn2"], "*.zip").Single());
        await using var node = await TestNode.StartAsync(_ => { }, _settings);
        Assert.Empty(node.Node.Catalog.Current.Apps);
        Assert.Single(node.Log.Of(LogLevel.Error));
    }

    [Fact]
    [ExpectsLog(LogId.UploadNotLoaded)]
    public async Task A_zip_with_the_content_of_another_version_is_not_used()
    {
        await UploadAsync(TestPackages.Hello("2"));
        var file = Directory.EnumerateFiles(_folder["data/packages/fn2"], "*.zip").Single();
        File.WriteAllBytes(file, PackageZip.Pack(TestPackages.Hello("3")));
        await using var node = await TestNode.StartAsync(_ => { }, _settings);
        Assert.Empty(node.Node.Catalog.Current.Apps);
        Assert.Contains(
            "has changed since it was stored",
            node.Log.Of(LogLevel.Error).Single(),
            Ordinal
        );
    }

    [Fact]
    public async Task Files_of_an_interrupted_upload_are_ignored_and_removed_by_the_next_upload()
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        var packages = Packages();
        await packages.StoreAsync(TestPackages.Hello("2"), CancellationToken.None);
        File.WriteAllText(_folder["data/packages/fn2/current.json.new"], "{");
        Assert.Equal(
            AppPackageReader.FromFolder(_folder["own/fn2"]).ContentHash,
            await RestartAsync()
        );
        await UploadAsync(TestPackages.Hello("3"));
        Assert.Equal(2, Directory.EnumerateFiles(_folder["data/packages/fn2"]).Count());
    }

    [Fact]
    [ExpectsLog(LogId.UploadNotLoaded)]
    public async Task An_upload_rejected_at_startup_falls_back_to_the_version_of_the_host()
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        var own = AppPackageReader.FromFolder(_folder["own/fn2"]);
        var packages = Packages();
        foreach (var (app, replaced) in new[] { ("fn2", own.ContentHash), ("alone", null) })
        {
            var broken = TestPackages.Broken(app);
            await packages.StoreAsync(broken, CancellationToken.None);
            await packages.SwitchAsync(broken, replaced);
        }

        await using var node = await TestNode.StartAsync(AddOwn, _settings);
        Assert.Equal(own.ContentHash, HashOf(node, "fn2"));
        Assert.Single(node.Node.Catalog.Current.Apps);
        Assert.Equal(2, node.Log.Of(LogLevel.Error).Count());
    }

    [Fact]
    [ExpectsLog(LogId.UploadNotLoaded)]
    public async Task An_app_that_failed_to_load_makes_the_node_unhealthy_until_redeployed()
    {
        var packages = Packages();
        var broken = TestPackages.Broken("fn2");
        await packages.StoreAsync(broken, CancellationToken.None);
        await packages.SwitchAsync(broken, null);
        await using var node = await TestNode.StartAsync(_ => { }, _settings);

        var (status, text) = await HealthAsync(node);
        Assert.Equal(HealthStatus.Unhealthy, status);
        Assert.Contains("'fn2'", text, Ordinal);
        Assert.Contains("wasm", text, Ordinal);

        await node
            .Services.GetRequiredService<AppInstaller>()
            .InstallAsync(TestPackages.Hello("1"), CancellationToken.None);
        Assert.Equal(HealthStatus.Healthy, (await HealthAsync(node)).Status);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_last_five_versions_are_kept_and_can_be_reactivated(bool inMemory)
    {
        await using var node = inMemory
            ? await TestNode.StartAsync(w => w.UseMemory())
            : await TestNode.StartAsync(_ => { }, _settings);
        var installer = node.Services.GetRequiredService<AppInstaller>();
        var hashes = new List<string>();
        for (var i = 0; i < 7; i++)
        {
            var package = TestPackages.Hello($"{i}");
            hashes.Insert(0, package.ContentHash);
            await installer.InstallAsync(package, CancellationToken.None);
        }

        var versions = node.Services.GetRequiredService<AppVersions>();
        var kept = await versions.ListAsync("fn2", CancellationToken.None);
        Assert.Equal(hashes.Take(5), kept.Select(version => version.Hash));
        Assert.Equal([true, false, false, false, false], kept.Select(version => version.IsActive));

        await versions.SwitchAsync("fn2", kept[2], CancellationToken.None);
        Assert.Equal(hashes[2], HashOf(node, "fn2"));
        kept = await versions.ListAsync("fn2", CancellationToken.None);
        Assert.Equal(
            [hashes[2], hashes[0], hashes[1], hashes[3], hashes[4]],
            kept.Select(version => version.Hash)
        );
    }

    [Fact]
    public async Task The_version_of_the_host_can_be_reactivated_after_an_upload()
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        var own = AppPackageReader.FromFolder(_folder["own/fn2"]).ContentHash;
        var upload = TestPackages.Hello("2");
        await using (var node = await TestNode.StartAsync(AddOwn, _settings))
        {
            await node
                .Services.GetRequiredService<AppInstaller>()
                .InstallAsync(upload, CancellationToken.None);
            var versions = node.Services.GetRequiredService<AppVersions>();
            var kept = await versions.ListAsync("fn2", CancellationToken.None);
            Assert.Equal([upload.ContentHash, own], kept.Select(version => version.Hash));
            await versions.SwitchAsync("fn2", kept[1], CancellationToken.None);
            Assert.Equal(own, HashOf(node, "fn2"));
        }

        Assert.Equal(own, await RestartAsync());
    }

    [Fact]
    public async Task An_in_memory_node_accepts_uploads()
    {
        await using var node = await TestNode.StartAsync(w => w.UseMemory());
        await node
            .Services.GetRequiredService<AppInstaller>()
            .InstallAsync(TestPackages.Hello("1"), CancellationToken.None);
        Assert.Contains("hello world", await node.CallAsync("fn2/fn2"), StringComparison.Ordinal);
    }

    private const StringComparison Ordinal = StringComparison.Ordinal;

    private PackageFolder Packages() =>
        new(_folder["data/packages"], NullLogger.Instance, new AppProblems(), TimeProvider.System);

    private static async Task<(HealthStatus Status, string? Text)> HealthAsync(TestNode node)
    {
        var health = node.Services.GetRequiredService<HealthCheckService>();
        var ready = await health.CheckHealthAsync(check => check.Tags.Contains("ready"));
        return (ready.Status, ready.Entries.Values.Single().Description);
    }

    private static string HashOf(TestNode node, string app) =>
        node.Node.Catalog.Current.Apps[app].Version.Hash;

    private void AddOwn(IWaverlessBuilder builder)
    {
        if (Directory.Exists(_folder["own"]))
        {
            builder.AddApps(_folder["own"]);
        }
    }

    private async Task UploadAsync(AppPackage package)
    {
        await using var node = await TestNode.StartAsync(AddOwn, _settings);
        await node
            .Services.GetRequiredService<AppInstaller>()
            .InstallAsync(package, CancellationToken.None);
        Assert.Equal(package.ContentHash, HashOf(node, package.Manifest.Name));
    }

    private async Task<string> RestartAsync()
    {
        await using var node = await TestNode.StartAsync(AddOwn, _settings);
        return HashOf(node, "fn2");
    }
}
