using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Hosting.Support;
using Waverless.Hosting.Threads;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Hosting;

public sealed class LifecycleTests
{
    [Fact]
    public async Task The_first_use_before_the_start_opens_the_node()
    {
        await using var node = new TestNode(w => w.UseMemory().AddFunction("a/f", () => "done"));
        Assert.True((await node.Store("a").SetTextAsync("k", "v")).IsCommitted);
        Assert.Equal("done", await node.CallAsync("a/f"));
        await node.Host.StartAsync();
        Assert.Equal("v", await node.Store("a").GetTextAsync("k"));
    }

    [Fact]
    public async Task Stopping_the_application_cancels_a_start_that_the_first_use_began()
    {
        using var folder = new TempFolder();
        Directory.CreateDirectory(folder["apps/held"]);
        File.WriteAllText(folder["apps/held/app.yaml"], HeldRuntime.Manifest);
        File.WriteAllText(folder["apps/held/app.jar"], "held");
        var runtime = new EndlessLoad();
        await using var node = new TestNode(w =>
            w.UseMemory().AddApps(folder["apps"]).Services.AddSingleton<IFunctionRuntime>(runtime)
        );
        var reading = node.Store("held").GetTextAsync("k").AsTask();
        await runtime.Began.Task;

        node.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => reading);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_hosted_service_that_starts_before_the_node_can_use_the_store(
        bool isLifecycle
    )
    {
        await using var node = new TestNode(
            w => w.UseMemory().AddFunction("a/f", () => "done"),
            builder =>
                builder.Services.AddHostedService(services => new Seed(services, isLifecycle))
        );
        await node.Host.StartAsync();
        Assert.Equal("seeded", await node.Store("a").GetTextAsync("k"));
    }

    [Fact]
    public async Task Events_run_when_all_services_of_the_host_have_started()
    {
        var late = new Late();
        var ran = new TaskCompletionSource<bool>();
        await using var node = new TestNode(w =>
            w.UseMemory()
                .AddFunction(
                    "a/f",
                    () =>
                    {
                        ran.TrySetResult(late.HasStarted);
                    },
                    f => f.OnMessage()
                )
                .Services.AddHostedService(_ => late)
        );
        var sent = await node.Store("a").CommitAsync(new KvBatch().Enqueue("a/f", "x"u8));
        Assert.True(sent.IsCommitted);
        var starting = node.Host.StartAsync();
        Assert.False(ran.Task.IsCompleted);
        late.Release.SetResult();
        await starting;
        Assert.True(await ran.Task);
    }

    [Fact]
    public async Task A_call_cancelled_before_the_host_starts_returns_Cancelled()
    {
        await using var node = new TestNode(w => w.UseMemory().AddFunction("a/f", () => "done"));
        using var source = new CancellationTokenSource();
        await source.CancelAsync();
        var call = node.Invoker.InvokeAsync(new InvocationRequest("a/f"), source.Token).AsTask();
        Assert.Equal(InvocationStatus.Cancelled, (await call).Status);
    }

    [Fact]
    public async Task A_rejected_app_fails_the_start_and_frees_the_folder()
    {
        using var folder = new TempFolder();
        WriteBroken(folder["apps/bad"]);
        WriteBroken(folder["apps/worse"]);
        TestPackages.WriteHello(folder["apps/fn2"], "good");
        await using var node = new TestNode(
            w => w.AddApps(folder["apps"]),
            TestNode.Settings(("DataFolder", folder["data"]))
        );
        var waiting = node.Invoker.InvokeAsync(new InvocationRequest("fn2/fn2")).AsTask();
        var failure = await Assert.ThrowsAsync<AppRejectedException>(() => node.Host.StartAsync());
        Assert.Contains("'bad'", failure.Message, StringComparison.Ordinal);
        Assert.Contains("'worse'", failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("'fn2'", failure.Message, StringComparison.Ordinal);
        Assert.Equal(InvocationStatus.Unavailable, (await waiting).Status);
        Assert.Equal(0, node.Services.GetRequiredService<GuestThreads>().ThreadCount);

        // The failed host has not been disposed.
        await using var next = await TestNode.StartAsync(
            w => w.AddApps(folder["apps/fn2"]),
            TestNode.Settings(("DataFolder", folder["data"]))
        );
        Assert.Contains("hello world", await next.CallAsync("fn2/fn2"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_data_folder_in_use_fails_the_start_and_the_first_node_keeps_running()
    {
        using var folder = new TempFolder();
        var settings = TestNode.Settings(("DataFolder", folder["data"]));
        await using var holder = await TestNode.StartAsync(_ => { }, settings);
        var failure = await Assert.ThrowsAsync<StorageException>(() =>
            TestNode.StartAsync(_ => { }, settings)
        );
        Assert.Equal(StorageError.FolderInUse, failure.Error);
        Assert.Contains(folder["data"], failure.Message, StringComparison.Ordinal);
        Assert.True((await holder.Store("a").SetTextAsync("k", "v")).IsCommitted);
        await holder.Host.StopAsync();
        await using var next = await TestNode.StartAsync(_ => { }, settings);
        Assert.Equal("v", await next.Store("a").GetTextAsync("k"));
    }

    [Fact]
    public async Task Stopping_twice_logs_the_stop_once()
    {
        var node = await TestNode.StartAsync(w => w.UseMemory());
        await node.Host.StopAsync();
        await node.Host.StopAsync();
        Assert.Single(
            node.Log.Of(LogLevel.Information),
            text => text.Contains("has stopped", StringComparison.Ordinal)
        );
        await node.DisposeAsync();
    }

    [Fact]
    [ExpectsLog(LogId.NoApps)]
    public async Task A_missing_apps_folder_logs_a_warning()
    {
        await using var node = await TestNode.StartAsync(w => w.UseMemory().AddApps("nowhere"));
        Assert.Contains(
            node.Log.Of(LogLevel.Warning),
            text => text.Contains("nowhere'", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task An_app_that_cannot_be_loaded_fails_the_start()
    {
        var failure = await Assert.ThrowsAsync<AppRejectedException>(() =>
            TestNode.StartAsync(w =>
                w.UseMemory().AddApps("guests/unknown_import").AddApps("guests/missing_export")
            )
        );
        Assert.Equal(2, failure.Reasons.Length);
    }

    [Fact]
    public async Task A_function_added_twice_fails_the_start()
    {
        var failure = await Assert.ThrowsAsync<AppRejectedException>(() =>
            TestNode.StartAsync(w =>
                w.UseMemory().AddFunction("a/f", () => "1").AddFunction("a/f", () => "2")
            )
        );
        Assert.Contains("'a/f'", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_app_in_a_folder_and_as_delegates_fails_the_start()
    {
        var failure = await Assert.ThrowsAsync<AppRejectedException>(() =>
            TestNode.StartAsync(w =>
                w.UseMemory().AddApps("apps/fn2").AddFunction("fn2/other", () => "2")
            )
        );
        Assert.Equal("fn2", failure.App);
        Assert.Contains("added twice", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_in_memory_leaves_no_folder_behind()
    {
        var node = await TestNode.StartAsync(w => w.UseMemory().AddApps("apps/fn2"));
        var root = node.Services.GetRequiredService<NodeFolders>().Root;
        Assert.True(Directory.Exists(root));
        await node.DisposeAsync();
        Assert.False(Directory.Exists(root));
    }

    private static void WriteBroken(string folder)
    {
        TestPackages.WriteHello(folder, "bad");
        File.WriteAllText(Path.Combine(folder, "app.wasm"), "not wasm");
    }

    private sealed class Seed(IServiceProvider services, bool isLifecycle) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) =>
            isLifecycle ? SeedAsync(cancellationToken) : Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) =>
            isLifecycle ? Task.CompletedTask : SeedAsync(cancellationToken);

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        private async Task SeedAsync(CancellationToken ct) =>
            await services.GetRequiredKeyedService<IKvStore>("a").SetTextAsync("k", "seeded", ct);
    }

    private sealed class Late : IHostedService
    {
        public TaskCompletionSource Release { get; } = new();

        public bool HasStarted { get; private set; }

        public async Task StartAsync(CancellationToken cancellationToken)
        {
            await Release.Task;
            HasStarted = true;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    private sealed class EndlessLoad : IFunctionRuntime
    {
        public TaskCompletionSource Began { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Name => "endless";

        public bool Recognizes(AppPackage package) => package.Artifact == ArtifactKind.Jar;

        public async ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
        {
            Began.TrySetResult();
            return await new TaskCompletionSource<ILoadedApp>().Task.WaitAsync(ct);
        }
    }
}
