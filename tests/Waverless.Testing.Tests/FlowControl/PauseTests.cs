using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Timers;

namespace Waverless.Testing;

/// <summary>Pauses and changed limits, with the clock of the test host.</summary>
public sealed class PauseTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    private readonly ConcurrentQueue<string> _ran = new();

    [Theory]
    [InlineData("acme")]
    [InlineData("a/b <i>&ü")]
    [InlineData("--a-2Fb")]
    [InlineData("株式会社東京商事ホールディングス")]
    public async Task A_paused_key_waits_as_a_partition_key_and_as_a_fairness_key(string key)
    {
        await using var host = await StartAsync();
        await host.Flow.PauseAsync(FlowTarget.ForKey(key));
        foreach (var one in (string[])[key, "other"])
        {
            await host.Store("shop").EnqueueTextAsync("send", one, new() { FairnessKey = one });
            await host.Store("desk").EnqueueTextAsync("note", one);
        }

        await host.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["other", "other"], _ran);
        var queues = await host.Flow.ListQueuesAsync();
        Assert.Equal([1, 1], queues.Select(queue => queue.Total.Waiting));
        Assert.All(queues, queue => Assert.Equal(TimeSpan.FromMinutes(1), queue.Keys[0].OldestAge));
        var page = await host.Flow.ListWaitingAsync(new("desk/note") { Key = key });
        Assert.Equal(WaitReason.Paused, Assert.Single(page.Events).WaitsFor.Reason);

        await host.Flow.ResumeAsync(Assert.Single(await host.Flow.ListRulesAsync()).Target);
        await host.RunUntilIdleAsync();
        Assert.Equal(["other", "other", key, key], _ran);
        Assert.Empty(await host.Flow.ListRulesAsync());
    }

    [Fact]
    public async Task A_guid_selects_the_named_key_with_its_spelling_and_the_partition_key()
    {
        const string Id = "6f9619ff-8b86-d011-b42d-00c04fc964ff";
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "desk/note",
                (Guid tenant) => "",
                f => f.OnMessage().PartitionBy("tenant")
            )
        );

        await host.Flow.PauseAsync(FlowTarget.ForKey(Id.ToUpperInvariant()));

        var rules = await host.Flow.ListRulesAsync();
        Assert.Equal([Id.ToUpperInvariant(), Id], rules.Select(rule => rule.Target.Key));
        await host.Flow.ResumeAsync(rules[0].Target);
        Assert.Empty(await host.Flow.ListRulesAsync());
    }

    [Fact]
    public async Task A_named_key_is_not_parsed_as_a_numeric_partition_key()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "desk/note",
                (int order) => _ran.Enqueue($"{order}"),
                f => f.OnMessage().PartitionBy("order")
            )
        );
        await host.Flow.PauseAsync(FlowTarget.ForKey("007"));

        await host.Store("desk").EnqueueTextAsync("note", "1", new() { FairnessKey = "007" });
        await host.Store("desk").EnqueueTextAsync("note", "7");
        await host.RunUntilIdleAsync();

        Assert.Equal(["7"], _ran);
    }

    [Theory]
    [InlineData(MisfirePolicy.Last, true, 1)]
    [InlineData(MisfirePolicy.Last, false, 1)]
    [InlineData(MisfirePolicy.All, true, 3)]
    [InlineData(MisfirePolicy.Skip, false, 0)]
    [ExpectsLog(LogId.TimerRunsSkipped)]
    public async Task A_resumed_timer_applies_its_misfire_policy(
        MisfirePolicy policy,
        bool isTimer,
        int runs
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "shop/tick",
                () => "",
                f => f.Timer(FunctionTimer.Every(Hour) with { Misfire = policy })
            )
        );
        var target = isTimer
            ? FlowTarget.ForTimer("shop", "tick")
            : FlowTarget.ForFunction("shop/tick");
        await host.Flow.PauseAsync(target);
        await host.AdvanceAsync(3.5 * Hour);
        Assert.Empty(host.Invocations);
        Assert.Empty((await host.Flow.ListWaitingAsync(new("shop/tick"))).Events);

        await host.Flow.ResumeAsync(target);
        await host.RunUntilIdleAsync();
        Assert.Equal(runs, host.Invocations.Count);
        await host.AdvanceAsync(Hour);
        Assert.Equal(runs + 1, host.Invocations.Count);
    }

    [Fact]
    public async Task A_one_time_timer_fires_when_the_last_of_its_pauses_ends()
    {
        await using var host = await StartAsync();
        var once = FunctionTimer.Once(host.Time.GetUtcNow() + Hour) with
        {
            Misfire = MisfirePolicy.Skip,
        };
        foreach (var key in (string[])["a/b", "other"])
        {
            await host
                .Services.GetRequiredKeyedService<ITimers>("desk")
                .ForKey(key)
                .SetAsync(new NamedTimer("remind", "note", once).WithText(key));
        }

        var timer = FlowTarget.ForTimer("desk", "remind");
        await RefusedAsync(host.Flow.PauseAsync(timer), "Name its partition key");
        FlowTarget[] targets = [timer.WithKey("a/b"), FlowTarget.ForKey("a/b")];
        await Task.WhenAll(targets.Select(target => host.Flow.PauseAsync(target).AsTask()));
        foreach (var target in targets)
        {
            await host.AdvanceAsync(Hour);
            Assert.Equal(["other"], _ran);
            await host.Flow.ResumeAsync(target);
        }

        await host.RunUntilIdleAsync();
        Assert.Equal(["other", "a/b"], _ran);
    }

    [Fact]
    public async Task A_changed_limit_applies_to_waiting_events()
    {
        await using var host = await StartAsync();
        for (var i = 0; i < 3; i++)
        {
            await host.Store("shop").EnqueueTextAsync("mail", $"{i}");
        }

        await host.RunUntilIdleAsync();
        var page = await host.Flow.ListWaitingAsync(new("shop/mail"));
        Assert.Equal(["mail-api", "mail-api"], page.Events.Select(one => one.WaitsFor.Limit));

        await host.Flow.ChangeLimitAsync(
            "mail-api",
            limit => limit with { Rate = new(1_000, TimeSpan.FromSeconds(1)) }
        );
        await host.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(3, _ran.Count);

        await host.Flow.ResetLimitAsync("mail-api");
        Assert.Equal(new(2, Hour), (await host.Flow.ListLimitsAsync())[0].Settings.Rate);
    }

    [FullRunFact]
    public async Task A_page_reads_a_bounded_number_of_events_and_calls_continue_during_a_pause()
    {
        await using var host = await StartAsync();
        await host.Flow.PauseAsync(FlowTarget.ForApp("shop"));
        for (var i = 0; i <= 10_000; i++)
        {
            await host.Store("shop")
                .EnqueueTextAsync(
                    "send",
                    "x",
                    new() { FairnessKey = i < 10_000 ? "large" : "small", Delay = Hour }
                );
        }

        var query = new WaitingQuery("shop/send") { Key = "small", Limit = 100 };
        var first = await host.Flow.ListWaitingAsync(query);
        var second = await host.Flow.ListWaitingAsync(query with { After = first.Next });
        await host.Invoke("shop/send", "call");

        Assert.Equal((0, 1, null), (first.Events.Count, second.Events.Count, second.Next));
        Assert.Equal(["call"], _ran);
    }

    [Fact]
    public async Task Unknown_names_and_invalid_values_are_refused_with_a_fix()
    {
        await using var host = await StartAsync();
        var flow = host.Flow;
        await host
            .Services.GetRequiredKeyedService<ITimers>("shop")
            .SetAsync(new NamedTimer("daily", "send", FunctionTimer.Every(Hour)));

        await RefusedAsync(flow.PauseAsync(FlowTarget.ForApp("shpo")), "mean 'shop'");
        await RefusedAsync(flow.ResumeAsync(FlowTarget.ForFunction("shop/sned")), "mean 'send'");
        await RefusedAsync(flow.PauseAsync(FlowTarget.ForTimer("shop", "dialy")), "mean 'daily'");
        await RefusedAsync(flow.ResetLimitAsync("mail-apy"), "mean 'mail-api'");
        await RefusedAsync(
            flow.ChangeLimitAsync("mail-api", limit => limit with { Concurrency = 0 }),
            "expected 1"
        );
        await RefusedAsync(
            flow.ChangeLimitAsync("mail-api", limit => limit with { Concurrency = 1 }),
            "costs 2"
        );
        await RefusedAsync(flow.SetWeightAsync(FlowTarget.ForKey("a"), double.NaN), "0.001");
        await RefusedAsync(flow.SetWeightAsync(FlowTarget.ForApp("shop"), 2), "Name a key");
        await RefusedAsync(flow.SetBacklogMaxAsync(FlowTarget.ForKey("a"), 0), "1 or more");
        Assert.Empty(await flow.ListRulesAsync());
        Assert.False((await flow.ListLimitsAsync())[0].IsChanged);
    }

    [Fact]
    public async Task Metrics_report_the_largest_keys_with_a_bounded_number_of_labels()
    {
        await using var host = await StartAsync();
        await host.Flow.PauseAsync(FlowTarget.ForApp("shop"));
        var (meters, waiting) = (
            host.Services.GetRequiredService<IMeterFactory>(),
            new Dictionary<string, double>()
        );
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, self) =>
        {
            if (
                instrument.Meter.Scope == meters
                && instrument.Name == "waverless.queue.key.waiting"
            )
            {
                self.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<double>(
            (_, value, tags, _) => waiting[$"{tags[2].Value}"] = value
        );
        listener.Start();

        // Among keys of the same size, the lowest come first.
        for (var key = 699; key >= 100; key--)
        {
            await host.Store("shop")
                .EnqueueTextAsync("send", "x", new() { FairnessKey = $"{key}" });
            if (key % 20 == 0)
            {
                await host.RunUntilIdleAsync();
                listener.RecordObservableInstruments();
            }
        }

        Assert.Equal((501, 20, 20), (waiting.Count, waiting["other"], waiting.Values.Sum()));
    }

    private static async Task RefusedAsync(ValueTask change, string text) =>
        Assert.Contains(
            text,
            (await Assert.ThrowsAsync<ArgumentException>(change.AsTask)).Message,
            StringComparison.Ordinal
        );

    private Task<WaverlessTestHost> StartAsync() =>
        WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddLimit("mail-api", limit => limit.Rate(2, Hour))
                .AddFunction(
                    "shop/send",
                    (string text) => _ran.Enqueue(text),
                    f => f.OnMessage().Rpc()
                )
                .AddFunction(
                    "shop/mail",
                    (string text) => _ran.Enqueue(text),
                    f => f.OnMessage().Limit("mail-api", cost: 2)
                )
                .AddFunction(
                    "desk/note",
                    (string tenant) => _ran.Enqueue(tenant),
                    f => f.OnMessage().PartitionBy("tenant")
                )
        );
}
