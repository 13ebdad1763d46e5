using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Testing.Joining;

public sealed class JoinedServiceTests
{
    private static readonly NamedTimer Timer = new NamedTimer(
        "t",
        "note",
        FunctionTimer.Once(DateTimeOffset.UnixEpoch.AddDays(1))
    ).WithText("timer");

    private readonly ConcurrentQueue<string> _notes = new();

    [Theory, ExpectsLog(Faults.Functions)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Only_the_successful_attempt_has_effects(bool isStep, bool isSingleton)
    {
        var attempts = 0;
        await using var host = await StartAsync(
            async use =>
            {
                Assert.Equal(0, await use.Store.Query<Item>().CountAsync());
                await use.Store.SaveAsync(new Item(++attempts, "one"));
                await use.Store.SaveManyAsync([new Item(10 + attempts, "two")]);
                Assert.Equal(2, await use.Store.Query<Item>().CountAsync());
                await use.Store.EnqueueTextAsync("note", "message");
                await use.Other.EnqueueTextAsync("note", "other");
                await use.Jobs.EnqueueTextAsync("a/note", "job");
                Assert.Null(await use.Timers.GetAsync("t"));
                await use.Timers.SetAsync(Timer);
                Assert.NotNull(await use.Timers.GetAsync("t"));
                var id = await use.Workflows.StartAsync("a/waiting", 0);
                Assert.True(await use.Workflows.RaiseEventAsync("a/waiting", id, "go", "workflow"));
                Assert.False(await use.Workflows.CancelAsync("a/waiting", "unknown"));
                await using var scope = use.Scopes.CreateAsyncScope();
                await scope
                    .ServiceProvider.GetRequiredService<FunctionContext>()
                    .EnqueueTextAsync("note", "context");
                Assert.Equal(3, attempts);
            },
            isSingleton
        );

        await RunAsync(host, isStep);

        Assert.Equal(["context", "job", "message", "other", "timer", "workflow"], _notes.Order());
        Assert.Equal(
            [3, 13],
            await host.Store("a")
                .Query<Item>()
                .AllAsync()
                .Select(item => item.Id)
                .Order()
                .ToListAsync()
        );
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Concurrent_runs_lose_no_update_and_repeat_no_message(bool isStep, bool locks)
    {
        await using var host = await StartAsync(async use =>
        {
            await using var held = locks ? await use.Store.LockAsync("key_n") : null;
            var text = await use.Store.GetTextAsync("key_n") + "x";
            await Task.Yield();
            await use.Store.GetTextAsync("key_other");
            await use.Store.SetTextAsync("key_n", text);
            await use.Store.CommitAsync(held is null ? new() : new KvBatch().RequireLock(held));
            await use.Jobs.EnqueueTextAsync("a/note", text);
        });

        await RunAsync(host, isStep, count: 30);

        Assert.Equal(Enumerable.Range(1, 30), _notes.Select(note => note.Length).Order());
    }

    [Fact]
    public async Task Steps_and_the_writes_of_their_workflow_keep_their_order()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddWorkflow(
                "a/step",
                async (WorkflowContext flow, int _) =>
                {
                    var store = flow.Services.GetRequiredService<IKvStore>();
                    flow.Write(new KvBatch().Set("key", "a"u8));
                    await Task.WhenAll(
                        Enumerable.Range(0, 5).Select(_ => flow.Step("add", AddAsync))
                    );
                    flow.Write(new KvBatch().Set("key", "z"u8));

                    async Task AddAsync()
                    {
                        var text = await store.GetTextAsync("key") + "b";
                        await Task.Yield();
                        await store.SetTextAsync("key", text);
                        await store.SetTextAsync("copy", text);
                    }
                },
                f => f.Reads("key").Writes("key").Writes("copy")
            )
        );

        await RunAsync(host, isStep: true);

        Assert.Equal("abbbbb", await host.Store("a").GetTextAsync("copy"));
        Assert.Equal("z", await host.Store("a").GetTextAsync("key"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Scans_and_blobs_see_the_writes_of_the_run(bool isStep)
    {
        await using var host = await StartAsync(async use =>
        {
            await use.Store.CommitManyAsync([1, 2, 3], (batch, n) => batch.Set($"key_{n}", "v"u8));
            var scan = new KvScan { Range = KvRange.Prefix("key_", 2) };
            var first = await use.Store.ScanAsync(scan);
            Assert.Single(
                (await use.Store.ScanAsync(scan with { Continuation = first.Continuation })).Entries
            );
            Assert.Null(await use.Store.OutsideTransaction().GetTextAsync("key_1"));
            Assert.Equal(3, await use.Store.DeleteRangeAsync(KvRange.Prefix("key_")));
            await use.Store.SetBlobAsync("key_blob", new MemoryStream(new byte[3_000_000]));
        });

        await RunAsync(host, isStep);

        using var blob = await host.Store("a").OpenBlobReadAsync("key_blob");
        Assert.Equal(3_000_000, blob?.Length);
    }

    [Fact]
    public async Task Operations_that_cannot_join_name_the_way_out()
    {
        await using var host = await StartAsync(async use =>
        {
            var job = await use.Jobs.EnqueueTextAsync("a/note", "");
            var flow = await use.Workflows.StartAsync("a/waiting", 0);
            await use.Timers.SetAsync(Timer);
            foreach (
                var operation in new Func<Task>[]
                {
                    async () => await use.Other.SetTextAsync("key", ""),
                    async () => await use.Store.EraseAsync("key_1"),
                    async () => await use.Store.GetRevisionAsync(),
                    async () => await use.Store.LockAsync("key_1", lease: TimeSpan.FromHours(1)),
                    async () => await use.Jobs.WaitAsync(job),
                    async () => await use.Jobs.CancelAsync(job),
                    async () =>
                        await use.Jobs.EnqueueTextAsync(
                            "b/note",
                            "",
                            new() { IdempotencyKey = "k" }
                        ),
                    async () => await use.Workflows.WaitAsync("a/waiting", flow),
                    async () => await use.Workflows.RetryAsync("a/waiting", flow),
                    async () => await use.Timers.ListAsync(),
                }
            )
            {
                Assert.Contains(
                    "OutsideTransaction()",
                    (await Record.ExceptionAsync(operation))?.Message
                );
            }
        });

        Assert.True((await host.Invoke("a/run")).IsCompleted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_task_that_outlives_its_run_cannot_write(bool isStep)
    {
        var (ended, late) = (new TaskCompletionSource(), Task.CompletedTask);
        await using var host = await StartAsync(use =>
        {
            late = Task.Run(async () =>
            {
                await ended.Task;
                await use.Store.SaveAsync(new Item(1, "late"));
            });
            return Task.CompletedTask;
        });
        await RunAsync(host, isStep);

        ended.SetResult();

        Assert.Contains("had ended", (await Record.ExceptionAsync(() => late))?.Message);
    }

    [Fact]
    public async Task Jobs_with_one_idempotency_key_have_one_id()
    {
        var once = new JobOptions { IdempotencyKey = "k" };
        await using var host = await StartAsync(async use =>
        {
            var id = await use.Jobs.EnqueueTextAsync("a/note", "job", once);
            await Task.Delay(1);
            Assert.Equal(id, await use.Jobs.EnqueueTextAsync("a/note", "job", once));
            await use.Store.EnqueueTextAsync("note", id);
        });

        await RunAsync(host, isStep: false, count: 10);

        var jobs = host.Services.GetRequiredService<IJobs>();
        var first = await jobs.EnqueueTextAsync("a/note", "job", once);
        Assert.Equal(Enumerable.Repeat(first, 10).Append("job").Order(), _notes.Order());
        Assert.Equal(JobState.Succeeded, (await jobs.FindAsync(first))?.State);
    }

    [Fact]
    public async Task Timers_have_the_partition_key_of_their_run()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/note", () => { }, f => f.OnMessage())
                .AddFunction(
                    "a/set",
                    async (string tenant, ITimers timers) =>
                    {
                        var timer = new NamedTimer(
                            "t",
                            "note",
                            FunctionTimer.Every(TimeSpan.FromDays(1))
                        );
                        await timers.SetAsync(timer);
                        Assert.NotNull(await timers.ForKey(tenant).GetAsync("t"));
                        await Assert.ThrowsAsync<InvalidOperationException>(async () =>
                            await timers.ForKey("other").SetAsync(timer)
                        );
                    },
                    f => f.Get().PartitionBy("tenant")
                )
        );

        await host.Invoke("a/set?tenant=acme_eu");

        Assert.NotNull(
            await host.Services.GetRequiredService<ITimers>().ForKey("acme_eu").GetAsync("t")
        );
    }

    [Fact]
    public async Task Host_code_must_name_one_of_several_apps()
    {
        await using var host = await StartAsync(_ => Task.CompletedTask);
        var store = host.Services.GetRequiredService<IKvStore>();
        Assert.Contains(
            "FromKeyedServices",
            Assert.Throws<InvalidOperationException>(() => store.App).Message
        );
    }

    private static async Task RunAsync(WaverlessTestHost host, bool isStep, int count = 1)
    {
        await Task.WhenAll(
            Enumerable
                .Range(0, count)
                .Select(async _ =>
                    await (
                        isStep
                            ? host.Services.GetRequiredService<IWorkflows>().StartAsync("a/step", 0)
                            : host.Services.GetRequiredService<IJobs>().EnqueueAsync("a/run")
                    )
                )
        );
        await host.AdvanceAsync(TimeSpan.FromHours(1));
    }

    private static void Declare(FunctionBuilder function) =>
        function
            .Writes<Item>()
            .Reads("key_{}")
            .Writes("key_{}")
            .Deletes("key_{}")
            .Sends("note")
            .Sends("b/note")
            .Sends("waiting");

    private Task<WaverlessTestHost> StartAsync(Func<Layer, Task> code, bool isSingleton = false) =>
        WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/note", (string text) => _notes.Enqueue(text), f => f.OnMessage())
                .AddFunction("b/note", (string text) => _notes.Enqueue(text), f => f.OnMessage())
                .AddWorkflow(
                    "a/waiting",
                    async (WorkflowContext flow, int _) =>
                    {
                        await flow.Call("a/note", await flow.WaitForEvent<string>("go"));
                    }
                )
                .AddFunction(
                    "a/run",
                    (Layer layer) => code(layer),
                    f => Declare(f.Post().OnMessage())
                )
                .AddWorkflow(
                    "a/step",
                    async (WorkflowContext flow, int _) =>
                        await flow.Step(
                            "run",
                            () => code(flow.Services.GetRequiredService<Layer>())
                        ),
                    f => Declare(f)
                )
                .Services.Add(
                    new(
                        typeof(Layer),
                        typeof(Layer),
                        isSingleton ? ServiceLifetime.Singleton : ServiceLifetime.Scoped
                    )
                )
        );
}

[Entity("item_{Id}")]
public sealed partial record Item(int Id, [property: Index(IsUnique = true)] string Name);

public sealed record Layer(
    IKvStore Store,
    [FromKeyedServices("b")] IKvStore Other,
    IJobs Jobs,
    IWorkflows Workflows,
    ITimers Timers,
    IServiceScopeFactory Scopes
);
