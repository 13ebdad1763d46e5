using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Workflows;

namespace Waverless.Testing.Joining;

public sealed class LargeRunTests
{
    private const int BytesMax = 64 << 20;

    private int _runs;
    private int _notes;

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Many_saves_and_messages_commit_once_beside_another_unique_value(bool isStep)
    {
        var count = isStep ? 1_100 : DeepRun.Choose(2_600, 10_000);
        await using var host = await RunAsync(
            isStep,
            f => f.Writes<Payer>().Sends("note"),
            async store =>
            {
                for (var id = 1; id <= count; id++)
                {
                    await store.SaveAsync(new Payer(id, $"mail{id}", id % 7));
                    await store.EnqueueTextAsync("note", "");
                }

                await store.OutsideTransaction().SaveAsync(new Payer(-1, "other", 0));
            }
        );

        Assert.Equal((1, count), (_runs, _notes));
        Assert.Equal(count + 2, await host.Store("a").Query<Payer>().CountAsync());
    }

    [Theory]
    [InlineData(IsolationMode.Serializable)]
    [InlineData(IsolationMode.Snapshot)]
    public async Task A_concurrent_duplicate_among_many_saves_is_a_conflict(IsolationMode mode)
    {
        await using var host = await RunAsync(
            isStep: false,
            f => f.Writes<Payer>().Isolation(mode),
            async store =>
            {
                for (var id = 1; _runs == 1 && id <= 70; id++)
                {
                    await store.SaveAsync(new Payer(id, $"mail{id}", 0));
                }

                await store.OutsideTransaction().SaveAsync(new Payer(-1, "mail69", 0));
            }
        );

        Assert.Equal((2, 2L), (_runs, await host.Store("a").Query<Payer>().CountAsync()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_export_commits_its_snapshot_despite_a_concurrent_write(bool isStep)
    {
        await using var host = await RunAsync(
            isStep,
            f => f.Reads<Payer>().Writes("file").Sends("note"),
            async store =>
            {
                var all = await store
                    .Query<Payer>()
                    .OrderBy(Payer.By.Plan)
                    .AllAsync()
                    .ToListAsync();
                await store.OutsideTransaction().SaveAsync(new Payer(1, "later", 0));
                using var content = new MemoryStream(new byte[all.Count]);
                await store.SetBlobAsync("file", content);
                await store.EnqueueTextAsync("note", "");
            }
        );

        Assert.Equal((1, 1, "\0"), (_runs, _notes, await host.Store("a").GetTextAsync("file")));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(37)]
    [InlineData(600_000)]
    public async Task A_plain_read_returns_the_content_of_a_blob(int length)
    {
        var text = new string('x', length);
        await using var host = await RunAsync(
            isStep: false,
            f => f.Reads("file").Writes("file"),
            async store =>
            {
                using var content = new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text));
                await store.SetBlobAsync("file", content);
                await CheckAsync(store);
            }
        );

        await CheckAsync(host.Store("a"));
        Assert.Null(
            (await host.Store("a").WatchAsync().FirstAsync(one => one.Key == "file")).Value
        );

        async Task CheckAsync(IKvStore store)
        {
            Assert.Equal(text, await store.GetTextAsync("file"));
            Assert.Equal(length, (await store.GetManyAsync(["file"]))[0]?.Value.Length);
            var listed = (await store.ScanAsync(KvRange.Prefix("file"))).Entries[0].Value;
            Assert.Equal(length, listed.Length);
            Assert.Throws<InvocationRefusedException>(listed.ToArray);
        }
    }

    [FullRunFact]
    public async Task A_slow_call_becomes_an_export_although_the_clock_stands_still()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "a/f",
                async (IKvStore store) =>
                {
                    await store.ScanAsync(KvRange.Prefix("fee_"));
                    await store.OutsideTransaction().SetTextAsync($"fee_{++_runs}", "");

                    // After 5 conflicts, a run gets the turn of its partition for a second.
                    await Task.Delay(_runs > 5 ? 1_300 : 0);
                    await store.SetTextAsync("file", "done");
                },
                f => f.Reads("fee_{id}").Writes("file")
            )
        );

        await host.Invoke("a/f");

        Assert.Equal("done", await host.Store("a").GetTextAsync("file"));
    }

    [Fact]
    public async Task The_events_of_a_blob_have_no_value()
    {
        var lengths = new List<int?>();
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "a/f",
                (FunctionContext c) => lengths.Add(c.Events[0].Value?.Length),
                f => f.OnSet("file").OnDelete("file").ValueAtEvent()
            )
        );
        using var content = new MemoryStream(new byte[9]);

        await host.Store("a").SetTextAsync("file", "text");
        await host.Store("a").SetBlobAsync("file", content);
        await host.Store("a").DeleteAsync("file");
        await host.RunUntilIdleAsync();

        Assert.Equal([4, null, null], lengths);
    }

    [FullRunFact]
    public async Task Reads_and_transactions_above_their_bytes_are_refused()
    {
        await using var host = await RunAsync(
            isStep: false,
            f => f.Writes("file").Sends("note"),
            async store =>
            {
                using var content = new MemoryStream(new byte[BytesMax + 1]);
                await store.SetBlobAsync("file", content);
                var batch = new KvBatch();
                for (var bytes = 0; bytes <= BytesMax; bytes += 1 << 20)
                {
                    batch.Enqueue("note", new byte[1 << 20]);
                }

                await ExpectAsync(async () => await store.CommitAsync(batch));
                batch.Clear();
                for (var count = 0; count <= 1_000_000; count++)
                {
                    batch.Set("file", []);
                }

                await ExpectAsync(async () => await store.CommitAsync(batch));
            }
        );

        await ExpectAsync(async () => await host.Store("a").GetAsync("file"));

        static async Task ExpectAsync(Func<Task> action) =>
            Assert.Equal(
                InvocationStatus.TooLarge,
                (await Assert.ThrowsAsync<InvocationRefusedException>(action)).Status
            );
    }

    [FullRunFact]
    public async Task A_list_of_jobs_contains_large_results_in_shorter_pages()
    {
        const int Bytes = 8 << 20;
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction("a/large", () => new byte[Bytes], f => f.OnMessage())
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        for (var bytes = 0; bytes <= BytesMax; bytes += Bytes)
        {
            await jobs.EnqueueAsync("a/large");
        }

        await host.RunUntilIdleAsync();
        var (first, next) = await jobs.ListAsync(new() { Limit = 100 });
        var (second, end) = await jobs.ListAsync(new() { Limit = 100, After = next });

        await Assert.ThrowsAsync<InvalidOperationException>(async () => await jobs.ListAsync());
        Assert.Equal((8, 1, null), (first.Count, second.Count, end));
        Assert.All(first.Concat(second), job => Assert.Equal(Bytes, job.Result?.Body.Length));
    }

    private async Task<WaverlessTestHost> RunAsync(
        bool isStep,
        Action<FunctionBuilder> declare,
        Func<IKvStore, Task> work
    )
    {
        var host = await WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.AddFunction(
                "a/note",
                () => Interlocked.Increment(ref _notes),
                f => f.OnMessage()
            );
            _ = isStep
                ? waverless.AddWorkflow(
                    "a/work",
                    (WorkflowContext flow, int _) =>
                        flow.Step("work", () => CountAsync(flow.Services)),
                    declare
                )
                : waverless.AddFunction(
                    "a/work",
                    (FunctionContext context) => CountAsync(context.Services),
                    f => declare(f.OnMessage())
                );
        });
        await host.Store("a").SaveAsync(new Payer(0, "first", 0));
        _ = isStep
            ? await host.Services.GetRequiredService<IWorkflows>().StartAsync("a/work", 0)
            : await host.Services.GetRequiredService<IJobs>().EnqueueAsync("a/work");
        await host.RunUntilIdleAsync();
        return host;

        Task CountAsync(IServiceProvider services)
        {
            _runs++;
            return work(services.GetRequiredService<IKvStore>());
        }
    }
}

[Entity("payer_{Id}")]
public sealed partial record Payer(
    int Id,
    [property: Index(IsUnique = true)] string Mail,
    [property: Index] int Plan
);
