using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Functions;
using Waverless.Kv;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.Flow;

public sealed class WaitingWorkTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly ConcurrentQueue<string> _ran = [];

    [Fact]
    public async Task Workflows_that_wait_for_a_limit_are_backlog_and_fill_the_quota()
    {
        await using var flow = await StartAsync(SendAsync);
        var control = flow.Host.Flow;
        await control.SetBacklogMaxAsync(FlowTarget.ForKey("a"), 3);
        await BeginAsync(flow, "a", 4);
        await flow.AdvanceAsync(Minute / 2);
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => BeginAsync(flow, "a", 1));
        Assert.Contains("'a'", refusal.Message, StringComparison.Ordinal);
        await BeginAsync(flow, "b", 1);

        var queue = Assert.Single(await control.ListQueuesAsync());
        Assert.Equal(
            [
                (null, 4, Minute / 2, "api"),
                ("a", 3, Minute / 2, "api"),
                ("b", 1, TimeSpan.Zero, "api"),
            ],
            queue
                .Keys.Prepend(queue.Total)
                .Select(key => (key.Key, key.Waiting, key.OldestAge, key.WaitsFor?.Limit))
        );
        var page = await control.ListWaitingAsync(new(FlowHost.Function) { Key = "a" });
        Assert.Equal(["api", "api", "api"], page.Events.Select(one => one.WaitsFor.Limit));

        await flow.AdvanceAsync(4 * Minute);
        Assert.Equal(5, _ran.Count);
        Assert.Empty(await control.ListQueuesAsync());
        Assert.Empty((await control.ListWaitingAsync(new(FlowHost.Function))).Events);
        await BeginAsync(flow, "a", 3);
    }

    [FullRunFact]
    public async Task Waiting_steps_start_in_proportion_to_their_weights()
    {
        await using var flow = await StartAsync(SendAsync);
        await flow.Host.Flow.SetWeightAsync(FlowTarget.ForKey("heavy"), 3);
        await BeginAsync(flow, "light", 15);
        await BeginAsync(flow, "heavy", 15);
        _ran.Clear();

        await flow.AdvanceAsync(16.5 * Minute);

        Assert.Equal((16, 12), (_ran.Count, _ran.Count(key => key == "heavy")));
    }

    [Fact]
    public async Task The_limit_attribute_applies_to_every_form_of_step()
    {
        await using var flow = await StartAsync(
            async (context, _) =>
            {
                await context.Step("method", LimitedAsync);
                await context.Step(
                    "plain",
                    [Limit("api")]
                    async () =>
                    {
                        await LimitedAsync();
                    }
                );
                await context.Step(
                    "token",
                    [Limit("api")]
                    async (CancellationToken _) =>
                    {
                        await LimitedAsync();
                    }
                );
                await context.Step(
                    "both",
                    [Limit("api", Cost = 9)]
                    () => LimitedAsync(),
                    new() { Limits = [new("api")] }
                );
                return await context.Step(
                    "result",
                    [Limit("api")]
                    (CancellationToken _) => LimitedAsync()
                );
            }
        );
        await flow.BeginAsync();

        for (var steps = 1; steps <= 5; steps++)
        {
            Assert.Equal(steps, _ran.Count);
            await flow.AdvanceAsync(1.05 * Minute);
        }
    }

    [Theory]
    [InlineData("not declared")]
    [InlineData("is 0")]
    public async Task An_invalid_limit_attribute_fails_the_step_also_on_a_host_without_limits(
        string error
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, _) =>
            {
                try
                {
                    return error == "is 0"
                        ? await context.Step("send", [Limit("api", Cost = 0)] () => LimitedAsync())
                        : await context.Step("send", LimitedAsync);
                }
                catch (StepFailedException failure)
                {
                    return failure.Message;
                }
            }
        );

        Assert.Contains(
            error,
            await flow.ResultAsync(await flow.BeginAsync()),
            StringComparison.Ordinal
        );
    }

    [FullRunFact]
    public async Task The_first_page_has_the_events_of_a_small_key_behind_a_large_backlog()
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction("app/send", (string text) => _ran.Enqueue(text), f => f.OnMessage())
        );
        await host.Flow.PauseAsync(FlowTarget.ForApp("app"));
        var store = host.Store("app");
        foreach (var priority in new[] { MessagePriority.Normal, MessagePriority.Low })
        {
            var large = new MessageOptions { FairnessKey = "large", Priority = priority };
            await store.CommitManyAsync(
                Enumerable.Range(0, 11_000),
                (batch, _) => batch.Enqueue("send", "x"u8, large)
            );
            await store.EnqueueTextAsync("send", "x", large with { FairnessKey = "small" });
        }

        var page = await host.Flow.ListWaitingAsync(new("app/send") { Key = "small" });
        Assert.Equal((2, null), (page.Events.Count, page.Next));

        var ids = new List<string>();
        do
        {
            page = await host.Flow.ListWaitingAsync(
                new("app/send")
                {
                    Key = "large",
                    Limit = 1_000,
                    After = page.Next,
                }
            );
            ids.AddRange(page.Events.Select(one => one.Id));
        } while (page.Next is not null);
        Assert.Equal((22_000, 22_000), (ids.Count, ids.Distinct().Count()));
    }

    private static Task<FlowHost> StartAsync(Func<WorkflowContext, string, Task<string>> code) =>
        FlowHost.StartAsync(code, w => w.AddLimit("api", limit => limit.Rate(1, Minute)));

    private static async Task BeginAsync(FlowHost flow, string key, int count)
    {
        for (var i = 0; i < count; i++)
        {
            await flow.Workflows.StartAsync(
                FlowHost.Function,
                key,
                new WorkflowOptions { FairnessKey = key }
            );
            await flow.Host.RunUntilIdleAsync();
        }
    }

    private Task<string> SendAsync(WorkflowContext context, string key) =>
        context.Step("send", () => RecordAsync(key), new() { Limits = [new("api")] });

    [Limit("api")]
    private Task<string> LimitedAsync() => RecordAsync("");

    private Task<string> RecordAsync(string text)
    {
        _ran.Enqueue(text);
        return Task.FromResult(text);
    }
}
