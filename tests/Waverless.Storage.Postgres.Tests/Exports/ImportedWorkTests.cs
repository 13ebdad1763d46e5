using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Hosting;
using Waverless.Hosting.Exports;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing;

namespace Waverless.Storage.Postgres.Exports;

[ExpectsLog(LogId.ImportPaused)]
public sealed class ImportedWorkTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<EventId?> _ids = new();

    [Fact]
    public async Task Restored_work_keeps_its_id_and_waits_until_it_is_resumed()
    {
        await using var host = await WaverlessTestHost.StartAsync(w => Add(w));
        var desk = await SendAsync(host.Services, "acme");
        var lines = AsOfRelease12(await desk.ExportAsync("acme"));
        await host.AdvanceAsync(Minute);

        await desk.ImportAsync("acme", lines, new() { Replace = true });
        await SendAsync(host.Services, "globex");
        await host.AdvanceAsync(Minute);

        Assert.Equal((2, true), (_ids.Count, await IsShownAsync()));
        await ResumeAsync(desk);
        await host.RunUntilIdleAsync();
        Assert.Equal((3, 2, false), (_ids.Count, _ids.Distinct().Count(), await IsShownAsync()));

        async Task<bool> IsShownAsync() =>
            (await desk.Get<HealthCheckService>().CheckHealthAsync()).Entries.Values.Any(one =>
                one.Description?.Contains("import: key 'acme'") == true
            );
    }

    [Fact]
    public async Task An_imported_message_keeps_its_idempotency_key_while_it_waits()
    {
        await using var host = await WaverlessTestHost.StartAsync(w => Add(w));
        var (desk, week) = (new BusyTenants(host.Services), TimeSpan.FromDays(7));
        using var scope = TenantScope.Begin("acme");
        await desk.Store.EnqueueTextAsync(
            "charge",
            "",
            new() { Delay = week, IdempotencyKey = "k" }
        );
        await host.AdvanceAsync(week / 2);

        await desk.ImportAsync("acme", await desk.ExportAsync("acme"), new() { Replace = true });
        await ResumeAsync(desk);
        await host.AdvanceAsync(Minute);
        await desk.Store.EnqueueTextAsync("charge", "", new() { IdempotencyKey = "k" });
        await host.AdvanceAsync(week);

        Assert.Single(_ids);
    }

    [Fact]
    public async Task An_event_does_not_take_the_id_of_another_tenants_event()
    {
        await using var source = await WaverlessTestHost.StartAsync(w => Add(w));
        await using var target = await WaverlessTestHost.StartAsync(w => Add(w));
        var old = await SendAsync(source.Services, "acme");
        var desk = await SendAsync(target.Services, "globex");

        await desk.ImportAsync("acme", await old.ExportAsync("acme"));
        await ResumeAsync(desk);
        await target.AdvanceAsync(Minute);

        Assert.Equal(2, _ids.Distinct().Count());
    }

    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    public async Task A_database_continues_above_the_imported_ids_after_a_restart()
    {
        const ulong Ahead = 1UL << 52;
        var (database, skip) = (SharedServer.NewSchema(), new Commit());
        await using var source = await WaverlessTestHost.StartAsync(w => Add(w));
        skip.Relocate(Ahead);
        await new BusyTenants(source.Services).Node.Engine.CommitAsync(
            new("desk", 0),
            skip,
            default
        );
        var lines = await (await SendAsync(source.Services, "acme")).ExportAsync("acme");
        using var scope = TenantScope.Begin("globex");
        await using (var first = await PostgresHost.StartAsync(database, w => Add(w)))
        {
            await first.Store("desk").SetTextAsync("name", "kept");
            await using var watch = first.Store("desk").WatchAsync().GetAsyncEnumerator();
            await watch.MoveNextAsync();
            await new BusyTenants(first.Services).ImportAsync("acme", lines);
            var ended = await Assert.ThrowsAsync<StorageException>(async () =>
                await watch.MoveNextAsync()
            );
            Assert.Equal(StorageError.Compacted, ended.Error);
        }

        await using var second = await PostgresHost.StartAsync(database, w => Add(w));
        await ResumeAsync(new(second.Services));
        await second.Store("desk").EnqueueTextAsync("charge", "");
        await Eventually.HoldsAsync(() => _ids.Distinct().Count() == 2);
        Assert.All(_ids, id => Assert.True(id?.Revision > Ahead));
        Assert.Equal("kept", await second.Store("desk").GetTextAsync("name"));
    }

    [FullRunTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task After_a_failure_at_any_commit_the_same_call_completes_the_import(
        bool isApplied
    )
    {
        FailingEngine engine = null!;
        await using var host = await WaverlessTestHost.StartAsync(w =>
            Add(w).DecorateStorage((inner, _) => engine = new(inner, isApplied))
        );
        var desk = await SendAsync(host.Services, "acme");
        using var scope = TenantScope.Begin("acme");
        await desk.Store.CommitAsync(new KvBatch().Set("a", "new"u8).Set("b", "new"u8));
        var lines = await desk.ExportAsync("acme");
        for (var commit = 1; engine.Left <= 0; commit++)
        {
            await desk.Store.CommitAsync(new KvBatch().Set("a", "old"u8).Set("b", "old"u8));
            engine.Left = commit;
            if (await Record.ExceptionAsync(ImportAsync) is not null)
            {
                var isClosed = desk.Node.Commits.Lockouts.Active.Count > 0;
                Assert.True(isClosed || await ReadAsync() is "oldold" or "newnew");
                await ImportAsync();
            }

            Assert.Equal("newnew", await ReadAsync());
            Assert.Equal(1, (await desk.ExportAsync("acme")).AsSpan().Count("\"event\""));
        }

        engine.Left = 0;
        await host.AdvanceAsync(Minute);
        Assert.Empty(_ids);

        Task ImportAsync() => desk.ImportAsync("acme", lines, new() { Replace = true });

        async Task<string> ReadAsync() =>
            await desk.Store.GetTextAsync("a") + await desk.Store.GetTextAsync("b");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(300)]
    [InlineData(777)]
    public void Lines_beyond_the_memory_are_sorted_on_disk(int count)
    {
        var random = new Random(TestSeed.Value);
        var items = Enumerable.Range(0, count).Select(at => (random.Next(50), (long)at)).ToList();
        using var file = new SortedFile<(int, long)>(runLength: 100);

        items.ForEach(file.Add);

        Assert.Equal(items.Order(), file.Read());
    }

    private static async Task ResumeAsync(BusyTenants desk)
    {
        using var across = TenantScope.BeginAcross();
        await desk.Get<IFlowControl>().ResumeAsync(FlowTarget.ForKey("acme"));
    }

    /// <summary>Release 1.2.0 exports only the position of an event, and not its id.</summary>
    private static string AsOfRelease12(string lines)
    {
        var encoded = lines.Split("\"base64\":\"")[1].Split('"')[0];
        var item = WorkItem.Decode("desk", Convert.FromBase64String(encoded));
        item = item with { Event = item.Event! with { Source = null } };
        return lines.Replace(encoded, Convert.ToBase64String(item.Encode()));
    }

    private static async Task<BusyTenants> SendAsync(IServiceProvider services, string tenant)
    {
        using var scope = TenantScope.Begin(tenant);
        var desk = new BusyTenants(services);
        await desk.Store.EnqueueTextAsync("charge", "", new() { Delay = Minute / 2 });
        return desk;
    }

    private IWaverlessBuilder Add(IWaverlessBuilder waverless) =>
        waverless
            .UseTenants(_ => { })
            .ConfigureApp("desk", app => app.Partitions(1))
            .AddFunction(
                "desk/charge",
                (FunctionContext c) => _ids.Enqueue(c.EventId),
                f => f.OnMessage()
            );

    private sealed class FailingEngine(IStorageEngine inner, bool isApplied)
        : DelegatingStorageEngine(inner)
    {
        /// <summary>Number of commits up to the one that fails.</summary>
        public int Left { get; set; }

        public override async ValueTask<CommitResult> CommitAsync(
            PartitionId p,
            Commit commit,
            CancellationToken ct
        )
        {
            var fails = --Left == 0;
            var result = fails && !isApplied ? default : await base.CommitAsync(p, commit, ct);
            return fails
                ? throw new StorageException(StorageError.Unavailable, "Injected.")
                : result;
        }
    }
}
