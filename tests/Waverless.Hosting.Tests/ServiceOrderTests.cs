using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Waverless.Hosting.Support;
using Waverless.Jobs;
using Waverless.Kv;

namespace Waverless.Hosting;

public sealed class ServiceOrderTests
{
    private static readonly string[] Steps =
    [
        "starting",
        "start",
        "started",
        "stopping",
        "stop",
        "stopped",
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Services_use_the_store_in_every_step_and_any_order(bool isConcurrent)
    {
        foreach (var seed in TestSeed.Range(DeepRun.Choose(1, 10)))
        {
            using var folder = new TempFolder();
            var (random, ran) = (new Random(seed), new ConcurrentQueue<string>());
            var settings = TestNode.Settings(("DataFolder", folder["data"]));
            string[] names = ["p", "q", "r", "s"];
            random.Shuffle(names);
            var earlier = random.Next(1, names.Length);
            await using var node = await TestNode.StartAsync(
                w => AddWriters(AddWork(w).Services, names[earlier..]),
                builder =>
                {
                    settings(builder);
                    AddWriters(builder.Services, names[..earlier]);
                    builder.Services.Configure<HostOptions>(host =>
                        host.ServicesStartConcurrently = host.ServicesStopConcurrently =
                            isConcurrent
                    );
                }
            );
            await node.Host.StopAsync();

            // The stop alone releases the folder.
            await using var next = await TestNode.StartAsync(w => AddWork(w), settings);
            var keys = names.SelectMany(_ => Steps, (name, step) => name + step).ToList();
            await Eventually.HoldsAsync(() => ran.Count >= 2 * keys.Count);
            Assert.Equal(
                keys.Concat(keys).Order(StringComparer.Ordinal),
                ran.Order(StringComparer.Ordinal)
            );
            foreach (var key in keys)
            {
                Assert.Equal("written", await next.Store("b").GetTextAsync(key));
            }

            IWaverlessBuilder AddWork(IWaverlessBuilder w) =>
                w.AddFunction("a/work", (string key) => ran.Enqueue(key), f => f.OnMessage())
                    .AddFunction("b/idle", () => "");
        }

        static void AddWriters(IServiceCollection services, string[] names) =>
            Array.ForEach(
                names,
                name => Add(services, (provider, step) => WriteAsync(provider, name + step))
            );
    }

    [Fact]
    public async Task An_earlier_service_stops_after_the_functions_and_cannot_wait_for_them()
    {
        var began = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var (job, isChecked, running) = ("", false, CancellationToken.None);
        await using var node = await TestNode.StartAsync(
            w =>
                w.UseMemory()
                    .Configure(options => options.DrainTimeout = TimeSpan.Zero)
                    .AddFunction("b/idle", () => "")
                    .AddFunction(
                        "a/work",
                        async (CancellationToken ct) =>
                        {
                            running = ct;
                            began.SetResult();
                            await Task.Delay(Timeout.Infinite, ct);
                        },
                        f => f.OnMessage()
                    ),
            builder =>
                Add(
                    builder.Services,
                    (services, step) => step == "stop" ? CheckAsync(services) : Task.CompletedTask
                )
        );
        job = await node.Node.Jobs.EnqueueAsync("a/work");
        await began.Task;

        await node.Host.StopAsync();

        Assert.True(isChecked);

        async Task CheckAsync(IServiceProvider services)
        {
            Assert.True(running.IsCancellationRequested);
            await WriteAsync(services, "late");
            var store = services.GetRequiredKeyedService<IKvStore>("b");
            await store.EraseAsync("late");
            Assert.Null(await store.GetTextAsync("late"));
            var refused = await Assert.ThrowsAsync<StorageException>(() =>
                services.GetRequiredService<IJobs>().WaitAsync(job).AsTask()
            );
            isChecked = refused.Error == StorageError.Closed;
        }
    }

    [Fact]
    public async Task A_stop_without_a_host_closes_the_store()
    {
        await using var provider = new ServiceCollection()
            .AddWaverless(w => w.UseMemory())
            .BuildServiceProvider();
        var hosted = provider.GetServices<IHostedService>().ToList();
        await Task.WhenAll(hosted.Select(one => one.StartAsync(default)));
        await Task.WhenAll(hosted.Select(one => one.StopAsync(default)));

        await Assert.ThrowsAsync<StorageException>(async () =>
            await provider.GetRequiredKeyedService<IKvStore>("a").GetTextAsync("k")
        );
    }

    private static async Task WriteAsync(IServiceProvider services, string key)
    {
        // Lets a concurrent step of the node go first.
        await Task.Delay(10);
        var store = services.GetRequiredKeyedService<IKvStore>("b");
        Assert.True((await store.SetTextAsync(key, "written")).IsCommitted);
        Assert.True((await store.EnqueueTextAsync("a/work", key)).IsCommitted);
        await services.GetRequiredService<IJobs>().EnqueueTextAsync("a/work", key);
    }

    private static void Add(
        IServiceCollection services,
        Func<IServiceProvider, string, Task> run
    ) =>
        services.AddSingleton<IHostedService>(provider => new Service(step => run(provider, step)));

    private sealed class Service(Func<string, Task> run) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => run("starting");

        public Task StartAsync(CancellationToken cancellationToken) => run("start");

        public Task StartedAsync(CancellationToken cancellationToken) => run("started");

        public Task StoppingAsync(CancellationToken cancellationToken) => run("stopping");

        public Task StopAsync(CancellationToken cancellationToken) => run("stop");

        public Task StoppedAsync(CancellationToken cancellationToken) => run("stopped");
    }
}
