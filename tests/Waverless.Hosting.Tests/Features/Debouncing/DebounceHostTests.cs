using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.History;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Workflows;

namespace Waverless.Hosting;

/// <summary>Debounce with real threads and a data folder.</summary>
public sealed class DebounceHostTests : IDisposable
{
    private static readonly PartitionId Home = new("acme", 0);
    private static readonly MessageOptions One = new()
    {
        Debounce = Debounce.AtMostOneWaiting("k"),
    };

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Concurrent_senders_to_a_paused_function_cause_one_run()
    {
        var runs = new ConcurrentQueue<string>();
        await using var node = await StartAsync(waverless =>
            waverless.AddFunction(
                "acme/save",
                (string text) => runs.Enqueue(text),
                f => f.OnMessage()
            )
        );
        await node.Node.Triggers.PauseAsync();
        var store = node.Store("acme");

        await Parallel.ForAsync(
            0,
            5_000,
            async (_, ct) =>
                Assert.True((await store.EnqueueTextAsync("save", "x", One, ct)).IsCommitted)
        );
        await store.EnqueueTextAsync("save", "last", One);
        await Eventually.HoldsAsync(() => HeldIn(node) <= 1 && node.Node.Backlog.Of("acme") == 1);
        await node.Node.Triggers.ResumeAsync();

        await Eventually.HoldsAsync(() => HeldIn(node) + node.Node.Backlog.Of("acme") == 0);
        Assert.Equal(["last"], runs);
    }

    [Theory]
    [InlineData(AppDataPolicy.Keep, 1)]
    [InlineData(AppDataPolicy.Delete, 0)]
    public async Task Debounced_changes_for_a_guest_are_kept_or_deleted_with_its_app(
        AppDataPolicy policy,
        int runs
    )
    {
        await using var node = await StartAsync(_ => { });
        var apps = node.Services.GetRequiredService<IApps>();
        var source = Guest("kvs: {k: [trigger_by_write]}, debounce: {quiet: 0s, longest: 0s}");
        await apps.DeployAsync("acme", source);
        await node.Node.Triggers.PauseAsync();
        for (var i = 0; i < 3; i++)
        {
            await node.Store("acme").SetTextAsync("k", $"{i}");
            await Eventually.HoldsAsync(() => node.Node.Backlog.Of("acme") == 1);
        }

        await apps.RemoveAsync("acme", policy);
        await node.Node.Triggers.ResumeAsync();
        await apps.DeployAsync("acme", source);

        await Eventually.HoldsAsync(() => HeldIn(node) + node.Node.Backlog.Of("acme") == 0);
        Assert.Equal(runs, (await node.Node.History!.ListAsync(new HistoryFilter())).Entries.Count);
        await Eventually.HoldsAsync(async () =>
            (
                await node.Node.Engine.ScanAsync(
                    Home,
                    KvRange.Prefix("debounce/"),
                    ReadOptions.System,
                    default
                )
            )
                .Entries
                .Count == 0
        );
    }

    [Fact]
    public async Task Changes_of_a_shared_key_reach_the_partition_of_their_tenant()
    {
        var runs = new ConcurrentQueue<string>();
        await using var node = await StartAsync(waverless =>
            waverless
                .AddFunction("docs/write", () => { }, f => f.Rpc().Writes("doc_{}"))
                .Share("docs", "doc_{}", with: "acme", KeyOperations.Get)
                .AddFunction(
                    "acme/index",
                    (string tenant) => runs.Enqueue(tenant),
                    f =>
                        f.OnSet("@docs/doc_{tenant}")
                            .PartitionBy("tenant")
                            .Debounce(TimeSpan.Zero, TimeSpan.Zero)
                )
        );
        await node.Node.Triggers.PauseAsync();
        for (var i = 0; i < 12; i++)
        {
            await node.Store("docs").SetTextAsync($"doc_{i % 4}", "x");
        }

        await node.Store("docs").SetTextAsync("doc_4", "x");
        await Eventually.HoldsAsync(() => node.Node.Backlog.Of("acme") == 5);
        await node.Node.Triggers.ResumeAsync();

        await Eventually.HoldsAsync(() => runs.Count >= 5 && HeldIn(node) == 0);
        Assert.Equal(["0", "1", "2", "3", "4"], runs.Order());
    }

    [Theory]
    [InlineData("messages: , debounce: {quiet: 1s, longest: 1s}", "only to key triggers")]
    [InlineData("kvs: {k: [trigger_by_write]}, debounce: {quiet: 1s}", "longest delay")]
    [InlineData("kvs: {k: [trigger_by_write]}, debounce: {quiet: 2s, longest: 1s}", "from 2s")]
    public async Task An_invalid_debounce_stops_the_deployment(string function, string reason)
    {
        await using var node = await StartAsync(waverless => waverless.UseMemory());

        var failure = await Assert.ThrowsAnyAsync<Exception>(() =>
            node.Services.GetRequiredService<IApps>().DeployAsync("acme", Guest(function))
        );

        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_debounced_message_to_a_workflow_is_refused()
    {
        await using var node = await StartAsync(waverless =>
            waverless.AddWorkflow(
                "acme/flow",
                (WorkflowContext flow, string input) => Task.FromResult(input)
            )
        );

        var refusal = await Assert.ThrowsAsync<KvWriteException>(async () =>
            await node.Store("acme").EnqueueTextAsync("flow", "x", One)
        );

        Assert.Contains("cannot be debounced", refusal.Message, StringComparison.Ordinal);
    }

    private static long HeldIn(TestNode node) =>
        node.Node.Engine.As<IDeferredWork>()!.DeferredIn(Home).Messages;

    private static AppSource Guest(string function) =>
        AppSource.FromFiles([
            new("app.yaml", Encoding.UTF8.GetBytes($"fns: {{fn2: {{{function}}}}}")),
            new("app.wasm", TestPackages.Hello("").Files["app.wasm"].ToArray()),
        ]);

    private Task<TestNode> StartAsync(Action<IWaverlessBuilder> describe) =>
        TestNode.StartAsync(describe, TestNode.Settings(("DataFolder", _folder["data"])));
}
