using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Cluster.Views;
using Waverless.Concurrency;
using Waverless.Events;
using Waverless.History;
using Waverless.Hosting.Api;
using Waverless.Hosting.Support;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Hosting.Packages;

/// <summary>A state that cannot be read does not count as missing.</summary>
public sealed class UnreadableStateTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly AppProblems _problems = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Current => _folder["data/packages/fn2/current.json"];

    private PackageFolder Uploads =>
        new(_folder["data/packages"], NullLogger.Instance, _problems, TimeProvider.System);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_locked_version_list_is_reported_and_a_rejection_deletes_nothing()
    {
        var package = await StoreAsync("1");
        using (Hold(Current))
        {
            Assert.Empty(Uploads.Load());
            Uploads.Discard(package);
        }

        Assert.True(_problems.Contains("fn2"));
        Assert.Single(Uploads.Load());
    }

    [Fact]
    public async Task A_deployment_keeps_the_versions_of_a_damaged_list()
    {
        var first = await StoreAsync("1");
        File.WriteAllText(Current, "{");
        var second = await StoreAsync("2");

        Assert.Equal(
            [second.ContentHash, first.ContentHash],
            Uploads.Versions("fn2").Select(one => one.Hash)
        );
        Assert.Equal(first.ContentHash, Uploads.Read("fn2", first.ContentHash).ContentHash);
    }

    [FullRunFact]
    [ExpectsLog(LogId.UploadNotLoaded, LogId.TriggersPaused)]
    public async Task A_job_of_an_upload_that_cannot_be_loaded_waits_for_a_deployment()
    {
        var package = await StoreAsync("1");
        string id;
        await using (var before = await StartAsync())
        {
            await before.Node.Triggers.PauseAsync(Ct);
            id = await before.Node.Jobs.EnqueueAsync("fn2/fn2", ct: Ct);
        }

        File.WriteAllText(Current, "{");
        await using var node = await StartAsync();
        await node.Node.Triggers.ResumeAsync(Ct);
        await node.Services.GetRequiredService<AppInstaller>().InstallAsync(package, Ct);

        Assert.Equal(JobState.Succeeded, (await node.Node.Jobs.WaitAsync(id, ct: Ct))!.State);
    }

    [FullRunFact]
    [ExpectsLog(LogId.NoApps)]
    public async Task An_upload_outlasts_a_start_without_the_apps_folder()
    {
        await StoreAsync("2", replaced: TestPackages.Hello("1").ContentHash);
        await using var node = await StartAsync(_folder["own"]);

        Assert.Single(Uploads.Load());
    }

    [FullRunFact]
    public async Task A_rollback_that_cannot_be_stored_fails_and_changes_nothing()
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        var own = AppPackageReader.FromFolder(_folder["own/fn2"]);
        var upload = await StoreAsync("2", own.ContentHash);
        Directory.CreateDirectory(_folder["data/packages/fn2/superseded.json"]);
        await using var node = await StartAsync(_folder["own"]);

        await Assert.ThrowsAnyAsync<SystemException>(() =>
            node.Services.GetRequiredService<AppInstaller>().RevertToBuiltInAsync(own, Ct)
        );
        Assert.Equal(upload.ContentHash, node.Node.Catalog.Current.Apps["fn2"].Version.Hash);
    }

    [Fact]
    public async Task An_unreadable_event_stays_in_the_outbox_and_is_reported()
    {
        await using var node = await TestNode.StartAsync(w =>
            w.UseMemory().AddFunction("a/f", () => "").AddFunction("b/f", () => "")
        );
        var failed = new TaskCompletionSource<WorkKind>(
            TaskCreationOptions.RunContinuationsAsynchronously
        );
        node.Node.Health.AttemptFailed += kind => failed.TrySetResult(kind);
        var (engine, commit) = (node.Node.Commits.Engine, new Commit());
        foreach (var kind in new[] { (EventKind)99, EventKind.Message })
        {
            commit.AddEvent(
                EventCondition.Always,
                default,
                new PartitionId("b", 0),
                "f"u8,
                EventState.Ready,
                0,
                0,
                new() { Kind = kind }
            );
        }

        Assert.True((await engine.CommitAsync(new("a", 0), commit, Ct)).IsCommitted);

        Assert.Equal(QueueWork.Outbox, await failed.Task);
        var waiting = await engine.ReadEventsAsync(
            new("a", 0),
            new("", EventState.Outbox),
            default,
            9,
            Ct
        );
        Assert.Equal(2, waiting.Count);
    }

    [Fact]
    public void An_inaccessible_apps_folder_is_not_empty()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Links need a privilege.");
        Directory.CreateSymbolicLink(_folder["loop"], "loop");

        Assert.Throws<AppRejectedException>(() =>
            AppFinder.FindAny(_folder["loop/apps"], PackageLimits.Default)
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("{\"Phase\": 9}")]
    public void An_unreadable_removal_is_refused(string content)
    {
        var removals = new RemovalFiles(_folder.Path);
        removals.Save("shop", new(RemovalPhase.Deleting, 7));
        var file = Directory.GetFiles(_folder.Path).Single();
        File.WriteAllText(file, content);

        var refusal = Assert.Throws<StorageException>(() => removals.Load().ToList());
        Assert.Contains(file, refusal.Message, StringComparison.Ordinal);
    }

    [FullRunFact]
    public async Task An_inaccessible_apps_folder_stops_the_start()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Links need a privilege.");
        Directory.CreateSymbolicLink(_folder["loop"], "loop");
        var refusal = await Assert.ThrowsAsync<AppRejectedException>(() =>
            StartAsync(_folder["loop/apps"])
        );

        Assert.Contains("cannot be read", refusal.Message, StringComparison.Ordinal);
    }

    [FullRunFact]
    public async Task An_unreadable_removal_stops_the_start_and_keeps_its_file()
    {
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        NodeFolders.RemovalsOf(_folder["data"]).Save("fn2", new(RemovalPhase.Deleted, 7));
        var file = Directory.GetFiles(_folder["data"], "*", SearchOption.AllDirectories).Single();
        File.WriteAllText(file, "{");
        var refusal = await Assert.ThrowsAsync<StorageException>(() => StartAsync(_folder["own"]));

        Assert.Contains(file, refusal.Message, StringComparison.Ordinal);
        Assert.Equal("{", File.ReadAllText(file));
    }

    [Fact]
    public async Task An_erasure_fails_until_an_unreadable_dead_letter_is_dropped()
    {
        await using var node = await TestNode.StartAsync(w =>
            w.UseMemory().AddFunction("a/f", () => "")
        );
        var commit = new Commit();
        commit.Put("secret"u8, "v"u8);
        commit.AddEvent(
            EventCondition.Always,
            default,
            null,
            "f"u8,
            EventState.Dead,
            0,
            0,
            new() { Kind = (EventKind)99 }
        );
        Assert.True(
            (await node.Node.Commits.Engine.CommitAsync(new("a", 0), commit, Ct)).IsCommitted
        );

        var failure = await Assert.ThrowsAsync<KvWriteException>(() =>
            node.Store("a").EraseAsync("secret", Ct).AsTask()
        );
        Assert.Contains("An event of 'f' is damaged", failure.Message, StringComparison.Ordinal);

        var letters = node.Node.DeadLetters;
        var letter = Assert.Single((await letters.ListAsync(new(), Ct)).Letters);
        var refusal = await Assert.ThrowsAsync<StorageException>(() =>
            letters.ReplayAsync(letter.Id, Ct).AsTask()
        );
        Assert.All(
            [failure.Message, refusal.Message, letter.LastError?.Text],
            text => Assert.Contains($"drop {letter.Id}'", text, StringComparison.Ordinal)
        );
        Assert.Equal(0, await letters.ReplayAllAsync(new(), Ct));
        Assert.Equal(0, await letters.DropAllAsync(new() { OlderThan = TimeSpan.FromDays(1) }, Ct));
        Assert.True(await letters.DropAsync(letter.Id, Ct));
        Assert.True((await node.Store("a").EraseAsync("secret", Ct)).IsCommitted);
    }

    [FullRunFact]
    public async Task A_history_file_of_an_unknown_format_shows_in_searches_and_health()
    {
        Directory.CreateDirectory(_folder["data/history"]);
        var file = _folder["data/history/0000000000000001.history"];
        File.WriteAllText(file, "WLHIST02 of a later version");
        TestPackages.WriteHello(_folder["own/fn2"], "1");
        await using var node = await StartAsync(_folder["own"]);
        var views = node.Services.GetRequiredService<NodeViews>();

        Assert.Equal(HistoryWork.HistoryRead, Assert.Single(node.Node.Health.Failing).Kind);
        Assert.Equal(1u, Assert.Single(await SilentAsync()));
        File.Delete(file);
        Assert.Empty(await SilentAsync());

        async Task<uint[]> SilentAsync() =>
            (await views.ReadAsync("invocations", ViewQuery.Empty, Ct))
                .Read<InvocationList>()
                .Silent
            ?? [];
    }

    [Fact]
    public void A_locked_partitions_file_keeps_its_layouts()
    {
        Open().Save("a", new(4, [], false));
        var layouts = Open();
        using (Hold(_folder[PartitionLayoutFile.Name]))
        {
            layouts.Save("b", new(8, [], false));
        }

        layouts.Save("c", new(2, [], false));
        Assert.Equal([4, 8, 2], "abc".Select(app => Open().Find($"{app}")!.Count));

        PartitionLayoutFile Open() => new(_folder.Path, NullLogger.Instance);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Folders_count_as_abandoned_only_if_file_locks_work(bool hasLocks)
    {
        using var own = Claim("waverless-own");
        using var running = Claim("waverless-running");
        Claim("waverless-killed").Dispose();
        if (!hasLocks)
        {
            own.Close();
            running.Close();
        }

        DisposableFolder.DeleteAbandoned(_folder["waverless-own"]);

        Assert.Equal(hasLocks ? 2 : 3, Directory.GetDirectories(_folder.Path).Length);
        Assert.Equal(!hasLocks, Directory.Exists(_folder["waverless-killed"]));

        FileStream Claim(string name) =>
            DisposableFolder.Claim(Directory.CreateDirectory(_folder[name]).FullName);
    }

    [Fact]
    public void A_descriptor_of_a_later_format_keeps_its_blob()
    {
        KvKey id = new string('a', BlobKeys.IdBytes);
        var value = new BlobDescriptor(id, 1, 1).Encode();
        value[8]++;

        Assert.True(BlobDescriptor.RefersTo(value, id));
        Assert.False(BlobDescriptor.RefersTo(value, new string('b', BlobKeys.IdBytes)));
    }

    private static FileStream Hold(string file) =>
        File.Open(file, FileMode.Open, FileAccess.ReadWrite, FileShare.None);

    private Task<TestNode> StartAsync(string? apps = null) =>
        TestNode.StartAsync(
            w => _ = apps is null ? w : w.AddApps(apps),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );

    private async Task<AppPackage> StoreAsync(string version, string? replaced = null)
    {
        var package = TestPackages.Hello(version);
        await Uploads.StoreAsync(package, Ct);
        await Uploads.SwitchAsync(package, replaced);
        return package;
    }
}
