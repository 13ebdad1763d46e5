using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Hosting.Support;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Runtime.Managed;
using Waverless.Timers;

namespace Waverless.Hosting.Entities;

/// <summary>Timers that functions no longer reach show in health until they are repaired.</summary>
public sealed class LeftoverTimerTests : IDisposable
{
    private static readonly NamedTimer Daily = new(
        "t",
        "run",
        FunctionTimer.Every(TimeSpan.FromDays(1))
    )
    {
        Payload = "{}"u8.ToArray(),
    };

    private readonly TempFolder _folder = new();
    private readonly TaskCompletionSource<string?> _refusal = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public void Dispose() => _folder.Dispose();

    [FullRunTheory]
    [InlineData(0)]
    [InlineData(1)]
    [ExpectsLog(LogId.TimersWithoutKey)]
    public async Task A_timer_without_a_key_is_reported_after_a_restart(int partition)
    {
        await using (var before = await StartAsync(_ => { }))
        {
            await before.Node.Timers("e").SetAsync(Daily, partition);
        }

        await (await StartAsync(f => f.Writes<ShopVisit>())).DisposeAsync();
        await using var node = await StartAsync(f => f.Writes<ShopVisit>());
        await ReportedAsync(node, $"ITimers.DeleteAsync(\"t\", {partition})");
        await node.Node.Timers("e").FireAsync("run", "t", partition, default);
        Assert.Contains("started again with a key", await _refusal.Task);

        await node.Node.Timers("e").DeleteAsync("t", partition);
        await node.Node.Timers("e").SetAsync(Daily);
        await RepairedAsync(node);
    }

    [FullRunTheory]
    [InlineData("7", "from before the app got its present partition key")]
    [InlineData("007", "another spelling")]
    public async Task A_timer_under_an_earlier_key_is_reported(string key, string problem)
    {
        await using (var before = await StartAsync(f => f.Writes<ShopVisit>()))
        {
            await new AppTimers("e", before.Node.Commits, before.Node.Readiness, key)
            {
                NormalKey = key,
            }.SetAsync(Daily);
        }

        await using var node = await StartAsync(f => f.Writes<UserVisit>());
        await ReportedAsync(node, problem);

        await node.Node.Timers("e").ForKey(key).DeleteAsync("t");
        await node.Node.Timers("e").ForKey("7").SetAsync(Daily);
        await RepairedAsync(node);
    }

    [FullRunFact]
    public async Task A_renamed_timer_is_reported()
    {
        await using (var before = await StartAsync(_ => { }))
        {
            await before.Node.Timers("e").SetAsync(Daily, 0);
            await before.Node.Timers("e").SetAsync(Daily, 1);
        }

        await using var node = await StartAsync(_ => { }, partitions: 1);
        var name = (await node.Node.Timers("e").ListAsync())[1].Timer.Name;
        await ReportedAsync(node, $"'{name}' of 'run' was renamed");

        await node.Node.Timers("e").DeleteAsync(name);
        await RepairedAsync(node);
    }

    private static async Task ReportedAsync(TestNode node, string text)
    {
        await Eventually.HoldsAsync(() => node.Node.Health.Failing.Count > 0);
        Assert.Contains(text, Assert.Single(node.Node.Health.Failing).Text);
    }

    private static async Task RepairedAsync(TestNode node) =>
        await Eventually.HoldsAsync(() =>
        {
            node.Node.Layouts.OnAppChanged("e");
            return node.Node.Health.Failing.Count == 0;
        });

    private async Task<TestNode> StartAsync(Action<FunctionBuilder> declare, int partitions = 2)
    {
        var node = await TestNode.StartAsync(
            w =>
                w.ConfigureApp("e", app => app.Partitions(partitions))
                    .AddFunction(
                        "e/run",
                        async (FunctionContext context, Input _) =>
                        {
                            var refused = await Record.ExceptionAsync(async () =>
                                await context.CommitAsync(new KvBatch().Delete("visit_1_1"))
                            );
                            _refusal.TrySetResult(refused?.Message);
                        },
                        declare
                    ),
            TestNode.Settings(("DataFolder", _folder["data"]))
        );
        await Eventually.HoldsAsync(() => !node.Node.Layouts.Changes.Any());
        return node;
    }

    public sealed record Input(int? Shop = null);
}
