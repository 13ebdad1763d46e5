using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Apps;
using Waverless.Events;
using Waverless.History;
using Waverless.Hosting.Packages;
using Waverless.Hosting.Support;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Workflows;

namespace Waverless.Hosting;

/// <summary>Host code deploys and removes the apps of a single node.</summary>
public sealed class AppsTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Apps_are_deployed_from_each_source_listed_and_rolled_back()
    {
        await using var node = await StartAsync();
        var apps = AppsOf(node);
        TestPackages.WriteHello(_folder["source"], "1");
        var zip = PackageZip.Pack(TestPackages.Hello("1"));
        await using var unseekable = PipeReader.Create(new MemoryStream(zip)).AsStream();

        var first = await apps.DeployAsync("acme", AppSource.FromFolder(_folder["source"]));
        Assert.Equal(first, await apps.DeployAsync("acme", AppSource.FromZip(zip)));
        Assert.Equal(first, await apps.DeployAsync("acme", AppSource.FromZip(unseekable)));
        var second = await apps.DeployAsync("acme", Source());
        Assert.Equal(first, await apps.RollBackAsync("acme"));

        Assert.Equal(
            [(first, true), (second, false)],
            Assert.Single(await apps.ListAsync()).Versions.Select(one => (one.Hash, one.IsActive))
        );
        await Assert.ThrowsAsync<PackageException>(() =>
            apps.DeployAsync("acme", AppSource.FromFiles([new("../app.yaml", [])]))
        );
    }

    [Fact]
    public async Task Drain_delays_the_deployment_of_an_upload_and_is_rejected_for_an_app_of_the_host()
    {
        await using var node = await TestNode.StartAsync(
            waverless => waverless.AddFunction("own/ping", () => "pong", f => f.Rpc()),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
        var apps = AppsOf(node);
        Assert.Contains(
            "only uploaded",
            await RejectionAsync("own", "1s"),
            StringComparison.Ordinal
        );
        Assert.Contains("'drain'", await RejectionAsync("acme", "301s"), StringComparison.Ordinal);

        await apps.DeployAsync("acme", Source("drain: 1s\n"));
        await node.Node.Triggers.PauseAsync();
        await node.Store("acme").CommitAsync(new KvBatch().Enqueue("fn2", "now"u8));
        Assert.Contains(
            "events of 'fn2'",
            await RejectionAsync("acme", "5m"),
            StringComparison.Ordinal
        );

        await apps.RemoveAsync("acme", AppDataPolicy.Keep);
        await apps.DeployAsync("acme", Source("drain: 5m\n"));
        await node.Node.Triggers.ResumeAsync();
        await apps.DeployAsync("acme", Source());

        async Task<string> RejectionAsync(string app, string drain)
        {
            var failure = await Assert.ThrowsAnyAsync<Exception>(() =>
                apps.DeployAsync(app, Source($"drain: {drain}\n"))
            );
            return failure.Message;
        }
    }

    [Theory]
    [InlineData("_waverless")]
    [InlineData("..")]
    [InlineData("")]
    public async Task An_invalid_name_is_neither_deployed_nor_removed(string name)
    {
        await using var node = await StartAsync();
        await Assert.ThrowsAsync<PackageException>(() => AppsOf(node).DeployAsync(name, Source()));
        Assert.False(await AppsOf(node).RemoveAsync(name, AppDataPolicy.Delete));
    }

    [Fact]
    public async Task A_starting_service_deploys_and_a_function_removes_all_but_the_apps_of_the_host()
    {
        await using var node = await TestNode.StartAsync(
            waverless =>
                waverless
                    .UseMemory()
                    .AddFunction(
                        "admin/remove",
                        (string name, IApps apps) => apps.RemoveAsync(name, AppDataPolicy.Delete),
                        f => f.Rpc()
                    ),
            builder =>
                builder.Services.AddHostedService(services => new Deploying(
                    services.GetRequiredService<IApps>()
                ))
        );

        Assert.Equal("true", await node.CallAsync("admin/remove", "acme"));
        var refused = await Assert.ThrowsAsync<AppOperationException>(() =>
            AppsOf(node).RemoveAsync("admin")
        );
        Assert.Equal(AppOperationError.BuiltIn, refused.Error);
        Assert.True(Assert.Single(await AppsOf(node).ListAsync()).IsBuiltIn);
    }

    [Fact]
    public async Task Kept_data_and_events_wait_across_a_restart_for_the_next_deployment()
    {
        await using (var first = await StartAsync())
        {
            await FillAsync(first);
            Assert.True(await AppsOf(first).RemoveAsync("acme"));
            await first.Node.Triggers.ResumeAsync();
        }

        await using var node = await StartAsync();
        Assert.Equal(AppState.Removed, (await AppsOf(node).FindAsync("acme"))!.State);
        await Assert.ThrowsAsync<StorageException>(async () =>
            await node.Store("acme").GetTextAsync("key0")
        );
        Assert.False(
            (await node.Store("acme").CommitAsync(new KvBatch().Delete("key0"))).IsCommitted
        );

        await AppsOf(node).DeployAsync("acme", Source());
        Assert.Equal("x", await node.Store("acme").GetTextAsync("key0"));
        await Eventually.HoldsAsync(() => node.Node.Backlog.Of("acme") == 0);
        Assert.NotEmpty(
            (
                await node.Node.History!.ListAsync(
                    new HistoryFilter { Trigger = TriggerKind.Message }
                )
            ).Entries
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(LogId.TriggersPaused)]
    public async Task Deleting_leaves_no_record_file_or_history_even_if_a_restart_interrupts_it(
        bool isInterrupted
    )
    {
        await using (var first = await StartAsync())
        {
            await FillAsync(first);
            if (isInterrupted)
            {
                first
                    .Services.GetRequiredService<NodeFolders>()
                    .Removals.Save(
                        "acme",
                        new(RemovalPhase.Deleting, first.Node.Remover.NextDeletion(0))
                    );
            }
            else
            {
                await AppsOf(first).RemoveAsync("acme");
                Assert.True(await AppsOf(first).RemoveAsync("acme", AppDataPolicy.Delete));
            }
        }

        await using (var node = await StartAsync())
        {
            Assert.False(await AppsOf(node).RemoveAsync("acme"));
            var (engine, partition) = (node.Node.Engine, new PartitionId("acme", 0));
            Assert.Empty(
                (await engine.ScanAsync(partition, KvRange.Prefix(""), default, default)).Entries
            );
            var system = await engine.ScanAsync(
                partition,
                KvRange.Prefix(""),
                ReadOptions.System,
                default
            );
            Assert.Equal(["layout/fence"], system.Entries.Select(entry => entry.Key.ToString()));
            Assert.Empty(await engine.ReadExpiringAsync(partition, 0, long.MaxValue, 1, default));
            Assert.Empty(
                await engine.ReadEventFunctionsAsync(partition, EventState.Ready, default)
            );
            Assert.Empty(
                await engine.ReadEventFunctionsAsync(partition, EventState.Delayed, default)
            );
            Assert.Empty((await node.Node.History!.ListAsync(new HistoryFilter())).Entries);
            Assert.Empty(
                Directory.GetDirectories(_folder["data"], "acme", SearchOption.AllDirectories)
            );
            Assert.Empty(
                (await node.Services.GetRequiredService<IStoreMaintenance>().VerifyAsync()).Defects
            );

            await AppsOf(node).DeployAsync("acme", Source());
            await node.Store("acme").SetTextAsync("new", "y");
            Assert.Equal(
                "new",
                (await engine.WatchAsync(partition, default, default).FirstAsync()).Key.ToString()
            );
        }

        await using var last = await StartAsync();
        Assert.Equal(AppState.Deployed, (await AppsOf(last).FindAsync("acme"))!.State);
        Assert.Equal("y", await last.Store("acme").GetTextAsync("new"));
    }

    [Fact]
    [ExpectsLog(LogId.FunctionMissing)]
    public async Task The_data_of_an_app_that_was_taken_out_of_the_host_can_be_deleted()
    {
        await using (
            var first = await TestNode.StartAsync(
                waverless =>
                    waverless.AddFunction(
                        "acme/tick",
                        () => { },
                        f => f.Timer(FunctionTimer.Every(TimeSpan.FromDays(1)))
                    ),
                TestNode.Settings(("DataFolder", _folder["data"]))
            )
        )
        {
            await first.Store("acme").SetTextAsync("key", "x");
            await first.Store("Acme").SetTextAsync("key", "y");
        }

        await using var node = await StartAsync();
        await Eventually.HoldsAsync(() => node.Node.Missing.Functions.Count == 1);
        Assert.False(await AppsOf(node).RemoveAsync("acme"));
        Assert.True(await AppsOf(node).RemoveAsync("acme", AppDataPolicy.Delete));

        Assert.False(await AppsOf(node).RemoveAsync("acme", AppDataPolicy.Delete));
        Assert.Null(await node.Store("acme").GetTextAsync("key"));
        Assert.Equal("y", await node.Store("Acme").GetTextAsync("key"));
        Assert.Empty(node.Node.Missing.Functions);
    }

    [Fact]
    public async Task App_names_collide_neither_with_each_other_nor_with_the_files_of_the_node()
    {
        var removals = new RemovalFiles(_folder["removed"]);
        removals.Save("acme", new(RemovalPhase.Kept, 0));
        removals.Save("Acme", new(RemovalPhase.Deleting, 1));
        Assert.Equal(
            2,
            Directory
                .GetFiles(_folder["removed"])
                .Distinct(StringComparer.OrdinalIgnoreCase)
                .Count()
        );

        await using var node = await StartAsync();
        await Assert.ThrowsAsync<AppRejectedException>(() =>
            AppsOf(node).DeployAsync("partitions.json", Source())
        );
    }

    [Fact]
    public async Task A_removed_app_is_released_from_memory()
    {
        await using var node = await StartAsync();
        await AppsOf(node).DeployAsync("acme", Source());
        await node.Store("acme").EnqueueTextAsync("fn2", "x");
        await Eventually.HoldsAsync(() => node.Node.Backlog.Of("acme") == 0);
        var version = Watch(node);

        await AppsOf(node).RemoveAsync("acme");

        Assert.Empty(node.Node.Events.Inboxes);
        Assert.Empty(node.Node.Backlog.All);
        await Eventually.HoldsAsync(() =>
        {
            GC.Collect();
            return !version.IsAlive;
        });
    }

    [Fact]
    [ExpectsLog(LogId.ForeignEventsDeleted, LogId.WorkflowFailed)]
    public async Task A_workflow_whose_call_is_deleted_with_an_app_fails_with_the_reason()
    {
        await using var node = await TestNode.StartAsync(waverless =>
            waverless
                .UseMemory()
                .AddWorkflow(
                    "host/flow",
                    (WorkflowContext flow, string input) => flow.Call<string>("acme/fn2", input)
                )
        );
        await AppsOf(node).DeployAsync("acme", Source());
        node.Node.Remover.SetDraining("acme", isDraining: true);
        var id = await node.Node.Workflows.StartAsync("host/flow", "tea");
        await Eventually.HoldsAsync(() => node.Node.Backlog.Of("acme") == 1);

        await AppsOf(node).RemoveAsync("acme", AppDataPolicy.Delete);

        var ended = await node.Node.Workflows.WaitAsync("host/flow", id);
        Assert.Contains("was removed", ended!.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Concurrent_deployments_and_removals_leave_the_same_state_in_memory_and_on_disk()
    {
        AppState? state;
        await using (var first = await StartAsync())
        {
            var apps = AppsOf(first);
            await Task.WhenAll(
                Enumerable
                    .Range(0, 6)
                    .SelectMany(round =>
                        new Task[]
                        {
                            apps.DeployAsync("acme", Source()),
                            apps.RemoveAsync("acme", (AppDataPolicy)(round % 2)),
                        }
                    )
            );
            state = (await apps.FindAsync("acme"))?.State;
        }

        await using var node = await StartAsync();
        Assert.Equal(state, (await AppsOf(node).FindAsync("acme"))?.State);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Watch(TestNode node) =>
        new(node.Node.Catalog.Current.Apps["acme"]);

    private static IApps AppsOf(TestNode node) => node.Services.GetRequiredService<IApps>();

    private static AppSource Source(string settings = "") =>
        AppSource.FromFiles([
            new(
                "app.yaml",
                Encoding.UTF8.GetBytes(settings + "fns:\n  fn2:\n    rpc:\n    messages:\n")
            ),
            new("app.wasm", TestPackages.Hello("").Files["app.wasm"].ToArray()),
            new("files/a.txt", [1]),
        ]);

    /// <summary>Deploys an app with all kinds of data, and leaves the triggers paused.</summary>
    private static async Task FillAsync(TestNode node)
    {
        await AppsOf(node).DeployAsync("acme", Source());
        await node.CallAsync("acme/fn2");
        await node.Node.Triggers.PauseAsync();
        var store = node.Store("acme");
        await using var blob = await store.OpenBlobWriteAsync("blob");
        var batch = new KvBatch { IdempotencyKey = "once" }
            .Set("expired", "x"u8, TimeSpan.FromMilliseconds(1))
            .Set("expiring", "x"u8, TimeSpan.FromDays(1))
            .SetBlob(await blob.CompleteAsync(new MemoryStream(new byte[2_000_000]), default))
            .Enqueue("fn2", "now"u8)
            .Enqueue("fn2", "later"u8, new MessageOptions { Delay = TimeSpan.FromDays(1) });
        for (var key = 0; key < 700; key++)
        {
            batch.Set($"key{key}", "x"u8);
        }

        var result = await store.CommitAsync(batch);
        Assert.True(result.IsCommitted, result.Reason);
    }

    private Task<TestNode> StartAsync() =>
        TestNode.StartAsync(_ => { }, TestNode.Settings(("DataFolder", _folder["data"])));

    private sealed class Deploying(IApps apps) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) =>
            apps.DeployAsync("acme", Source(), cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
