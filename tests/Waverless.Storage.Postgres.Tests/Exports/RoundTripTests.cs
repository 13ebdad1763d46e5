using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Debouncing;
using Waverless.Entities;
using Waverless.Events;
using Waverless.Exports;
using Waverless.Flow;
using Waverless.Hosting.Exports;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Maintenance;
using Waverless.Runtime;
using Waverless.Tenancy;
using Waverless.Testing;
using Waverless.Timers;
using Waverless.Workflows;

namespace Waverless.Storage.Postgres.Exports;

/// <summary>An imported export has the records of its source, and then does the same work.</summary>
[ExpectsLog(Faults.Functions, LogId.EventParked, LogId.ImportPaused)]
public sealed class RoundTripTests
{
    private const int Signals = 25;

    public static TheoryData<int> Seeds => [.. TestSeed.Range(DeepRun.Choose(3, 30))];

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public async Task An_imported_export_equals_the_original(int seed)
    {
        var (random, isApp) = (new Random(seed), seed % 3 == 0);
        var partitions = random.Next(1, 4);
        await using var original = await Site.StartAsync(partitions, isApp);
        await using var copy = await Site.StartAsync(partitions + (seed % 3 / 2), isApp);
        using var scope = TenantScope.Begin("acme");
        var job = await original.FillAsync(random);
        await copy.Desk.Store.SetTextAsync("replaced", "");

        // Some keys expire before the export, and others between the export and the import.
        await BothAsync(site => site.PauseAsync(true));
        await BothAsync(site => site.PassAsync(20));
        var lines = await original.ExportAsync();
        await BothAsync(site => site.PassAsync(20));
        await Assert.ThrowsAsync<OperationCanceledException>(() =>
            copy.ImportAsync(lines, new InterruptAt(random.Next(1, 6)))
        );
        await copy.ImportAsync(lines, null);

        Assert.Equal(
            await original.DescribeAsync(hasWork: true),
            await copy.DescribeAsync(hasWork: true)
        );
        await BothAsync(site => site.FinishAsync(job));
        Assert.Equal(original.Runs.Order(), copy.Runs.Order());
        Assert.Equal(original.Ordered, copy.Ordered);
        Assert.Distinct(copy.Ids);
        Assert.Equal(
            await original.DescribeAsync(hasWork: false),
            await copy.DescribeAsync(hasWork: false)
        );
        Assert.Empty((await copy.Desk.Get<IStoreMaintenance>().VerifyAsync()).Defects);

        async Task BothAsync(Func<Site, Task> step)
        {
            await step(original);
            await step(copy);
        }
    }

    private sealed class Site(bool isApp) : IAsyncDisposable
    {
        private WaverlessTestHost _host = null!;

        public BusyTenants Desk => new(_host.Services);

        public ConcurrentQueue<string> Runs { get; } = new();

        public ConcurrentQueue<EventId?> Ids { get; } = new();

        public IEnumerable<string> Ordered =>
            Runs.Where(run => run.StartsWith("ordered", StringComparison.Ordinal));

        public static async Task<Site> StartAsync(int partitions, bool isApp)
        {
            var site = new Site(isApp);
            site._host = await WaverlessTestHost.StartAsync(w =>
                BusyTenants
                    .Add(w, partitions)
                    .AddFunction(
                        "desk/old",
                        (string text, FunctionContext c) => site.Record($"{text} {c.EventId}", c),
                        f => f.OnMessage()
                    )
                    .AddFunction(
                        "desk/new",
                        (string text, FunctionContext c) => site.Record(text, c),
                        f => f.OnMessage()
                    )
                    .AddFunction(
                        "desk/expired",
                        (FunctionContext c) =>
                            site.Record($"{c.Events[0].Kind} {c.Events[0].Key}", c),
                        f => f.OnDelete("lease_{}")
                    )
                    .AddFunction(
                        "desk/take",
                        async (FunctionContext c) =>
                        {
                            await c.DeleteAsync(c.Events[0].Key!.Value);
                            site.Record($"{c.Events[0].Key} {c.EventId}", c);
                        },
                        f => f.OnSet("task_{}").Deletes("task_{}")
                    )
                    .AddWorkflow(
                        "desk/sum",
                        async (WorkflowContext flow, string text) =>
                        {
                            for (var count = 0; count < 2 * Signals; count++)
                            {
                                text += await flow.WaitForEvent<string>("add");
                            }

                            return text;
                        }
                    )
            );
            return site;
        }

        public ValueTask DisposeAsync() => _host.DisposeAsync();

        public async Task<string> FillAsync(Random random)
        {
            var job = await Desk.FillAsync("acme");
            await Desk.Get<IWorkflows>()
                .StartAsync("desk/sum", "", new WorkflowOptions { Id = "sum" });
            await SignalAsync();
            await PassAsync(0);
            await PauseAsync(true);
            for (var step = 0; step < 60; step++)
            {
                await ChangeAsync(step < 11 ? step : random.Next(11), step, random);
            }

            return job;
        }

        public async Task FinishAsync(string job)
        {
            for (var number = 0; number < 150; number++)
            {
                await Desk.Store.EnqueueTextAsync(
                    "new",
                    $"once {number}",
                    new() { IdempotencyKey = $"{number}" }
                );
            }

            await PauseAsync(false);
            await SignalAsync();
            await PassAsync(0);
            await Desk.FinishAsync("acme", job);
            await Desk.Store.DeleteAsync("log");
            await PassAsync(60);
            Runs.Enqueue(
                (await Desk.Get<IWorkflows>().FindAsync("desk/sum", "sum"))?.Result?.Text ?? ""
            );
        }

        public async Task PauseAsync(bool isPaused)
        {
            using var across = TenantScope.BeginAcross();
            var (flow, log) = (
                Desk.Get<IFlowControl>(),
                FlowTarget.ForFunction("desk/log").WithKey("acme")
            );
            await flow.PauseAsync(log);
            await (isPaused ? Desk.Node.Triggers.PauseAsync() : Desk.Node.Triggers.ResumeAsync());
        }

        public async Task PassAsync(int minutes)
        {
            var failure = await Xunit.Record.ExceptionAsync(() =>
                _host.AdvanceAsync(TimeSpan.FromMinutes(minutes))
            );
            Assert.True(failure is null or FailedEventsException, $"{failure}");
        }

        public async Task<string> ExportAsync()
        {
            using var across = TenantScope.BeginAcross();
            using var file = new MemoryStream();
            await (
                isApp
                    ? Desk.Get<IAppExports>().ExportAsync("desk", file)
                    : Desk.Tenants.ExportAsync("acme", file)
            );
            return Encoding.UTF8.GetString(file.ToArray());
        }

        public async Task ImportAsync(string lines, InterruptAt? progress)
        {
            using var across = TenantScope.BeginAcross();
            using var file = new MemoryStream(Encoding.UTF8.GetBytes(lines));
            var options = new ImportOptions { Replace = true };
            await (
                isApp
                    ? Desk.Get<IAppExports>().ImportAsync("desk", file, options, progress)
                    : Desk.Tenants.ImportAsync("acme", file, options, progress)
            );
            await Desk.Get<IFlowControl>()
                .ResumeAsync(isApp ? FlowTarget.ForApp("desk") : FlowTarget.ForKey("acme"));
        }

        public async Task<List<string>> DescribeAsync(bool hasWork)
        {
            var letters = await Desk.Get<IDeadLetters>().ListAsync(new());
            var all = letters
                .Letters.Select(one => $"{one.Function} {one.Event} {one.FailedMs}")
                .ToList();
            foreach (var text in (await ExportAsync()).Split('\n')[1..^2])
            {
                var line = JsonNode.Parse(text)!;
                if ((string?)line["type"] != "work")
                {
                    all.Add(text);
                }
                else if (hasWork)
                {
                    all.Add(
                        Describe(
                            WorkItem.Decode(
                                "desk",
                                Convert.FromBase64String((string)line["base64"]!)
                            )
                        )
                    );
                }
            }

            return [.. all.Order(StringComparer.Ordinal)];
        }

        /// <summary>Omits the revisions and places, which belong to one store.</summary>
        private static string Describe(WorkItem item)
        {
            var records = item
                .Records.Select(one =>
                    item.KindName == "workflow-set" ? SetRecords.WithoutRevision(one) : one
                )
                .Select(one => $"{one.Key} {one.DeadlineMs} {Convert.ToHexString(one.Value.Span)}");
            if (item.Event is not { } record)
            {
                return records.Single();
            }

            var (_, function, state, dueMs, priority) = item.Target;
            var bytes = (
                record with
                {
                    KeyRevision = 0,
                    Cascade = default,
                    Source = null,
                }
            ).ToBytes();
            return HeldEvent.IsDebounced(record)
                ? $"{function} {new HeldEvent(default, record).DueMs}"
                : $"{function} {state} {dueMs} {priority} {Convert.ToHexString(bytes)} "
                    + string.Concat(records);
        }

        private void Record(string run, FunctionContext context)
        {
            // A conflict repeats a run.
            if (!Runs.Contains(run))
            {
                Runs.Enqueue(run);
                Ids.Enqueue(context.EventId);
            }
        }

        private async Task SignalAsync()
        {
            for (var number = 0; number < Signals; number++)
            {
                await Desk.Get<IWorkflows>()
                    .RaiseEventAsync("desk/sum", "sum", "add", $"{number},");
            }
        }

        private async Task ChangeAsync(int kind, int step, Random random)
        {
            var (store, time) = (Desk.Store, TimeSpan.FromMinutes(random.Next(1, 60)));
            var bytes = new byte[random.Next(200)];
            random.NextBytes(bytes);
            var when = FunctionTimer.Once(Desk.Node.Parts.Time.GetUtcNow() + time);
            var timers = _host.Services.GetRequiredKeyedService<ITimers>("desk");
            Func<Task>[] changes =
            [
                async () =>
                    await store.CommitAsync(new KvBatch().Set($"raw_{step}", bytes, 3 * time)),
                async () =>
                    await store.SetBlobAsync($"blob_{step}", new MemoryStream(bytes), "a/b"),
                async () => await store.SaveAsync(new DeskPerson(step + 2, $"m{step}")),
                async () => await store.SetTextAsync($"lease_{step}", "", time),
                async () => await store.SetTextAsync($"task_{random.Next(4)}", $"{step}"),
                async () => await store.EnqueueTextAsync("old", $"{step}", new() { Delay = time }),
                async () =>
                    await store.EnqueueTextAsync(
                        "old",
                        $"ordered {step}",
                        new() { OrderingKey = "k" }
                    ),
                async () =>
                    await store.EnqueueTextAsync(
                        "new",
                        $"once {step}",
                        new() { IdempotencyKey = $"{step}" }
                    ),
                async () => await Desk.Get<IJobs>().EnqueueTextAsync("desk/old", $"job {step}"),
                async () =>
                    await timers.SetAsync(
                        new NamedTimer($"t{step}", "new", when).WithText($"t{step}")
                    ),
                async () => await Desk.Get<IWorkflows>().StartAsync("desk/sum", $"{step}"),
            ];
            await changes[kind]();
        }
    }
}
