using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Runtime.Managed;
using Waverless.Testing.Contracts;

namespace Waverless.Testing.Guides;

/// <summary>The code about debounce in docs/guides/flow-control.md.</summary>
public sealed class DebounceGuide
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly DraftIndex _index = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_burst_runs_after_the_longest_delay_and_after_its_end(bool hasCustomEngine)
    {
        await using var host = await StartAsync(hasCustomEngine);
        for (var i = 0; i < 33; i++)
        {
            await SaveAsync(host.Store("drafts"), "a", $"{i}");
            await host.AdvanceAsync(Second);
        }

        Assert.Equal(["29"], _index.Updates);
        await host.AdvanceAsync(Second);
        Assert.Equal(["29", "32"], _index.Updates);
        Assert.Equal(33, host.Messages.Count);
        Assert.All(
            host.Messages,
            message => Assert.Equal(message.Sent + (2 * Second), message.Due)
        );
    }

    [Fact]
    public async Task A_key_trigger_runs_once_after_a_burst_of_changes()
    {
        await using var host = await StartAsync(hasCustomEngine: false);
        for (var i = 0; i < 3; i++)
        {
            await host.Store("drafts").SetTextAsync("draft_a", $"{i}");
            await host.AdvanceAsync(Second);
        }

        Assert.Empty(_index.Updates);
        await host.AdvanceAsync(Second);
        Assert.Equal(["a"], _index.Updates);
    }

    [Fact]
    public async Task Concurrent_senders_succeed_and_cause_one_run()
    {
        await using var host = await StartAsync(hasCustomEngine: false);
        var client = host.GetClient<DraftClient>();
        var options = new MessageOptions { Debounce = new("a", Second, Second) };

        await Parallel.ForAsync(
            0,
            1_000,
            async (i, ct) => await client.EnqueueSaveAsync($"{i}", options, ct)
        );
        await client.EnqueueSaveAsync("last", options);
        await host.AdvanceAsync(Second);

        Assert.Equal(["last"], _index.Updates);
    }

    private static async Task SaveAsync(IKvStore store, string id, string text)
    {
        var debounce = new Debounce(id, TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(30));
        await store.EnqueueTextAsync("save", text, new MessageOptions { Debounce = debounce });
    }

    private Task<WaverlessTestHost> StartAsync(bool hasCustomEngine) =>
        WaverlessTestHost.StartAsync(waverless =>
        {
            waverless.Services.AddSingleton(_index);
            waverless.AddDraftFunctions();
            if (hasCustomEngine)
            {
                waverless.UseStorage(_ => new PlainEngine(new PlainDatabase()));
            }
        });
}

public sealed class DraftIndex
{
    public ConcurrentQueue<string> Updates { get; } = new();

    public void Update(string text) => Updates.Enqueue(text);
}

[Functions("drafts")]
public static class DraftFunctions
{
    [KvTrigger("draft_{id}"), Debounce(quietMs: 2_000, delayMaxMs: 30_000)]
    public static void Reindex(string id, [Inject] DraftIndex index) => index.Update(id);

    [QueueTrigger]
    public static void Save(string text, [Inject] DraftIndex index) => index.Update(text);
}

[FunctionClient(typeof(DraftFunctions))]
public sealed partial class DraftClient;
