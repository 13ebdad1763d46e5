using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Search;
using Waverless.Workflows;

namespace Waverless.Testing.Workflows.Retries;

/// <summary>A bulk action on parents and children equals the action on the parents by their ids.</summary>
[ExpectsLog(LogId.WorkflowFailed, LogId.StepsRefused)]
public sealed class BulkChildTests : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _effects = [];
    private FlowHost _flow = null!;
    private bool _isDown;

    public ValueTask DisposeAsync() => _flow.DisposeAsync();

    [Theory]
    [InlineData(BulkAction.Cancel, WorkflowState.Cancelled, false)]
    [InlineData(BulkAction.Cancel, WorkflowState.Cancelled, true)]
    [InlineData(BulkAction.Terminate, WorkflowState.Terminated, false)]
    public async Task Descendants_are_left_to_a_matching_ancestor(
        BulkAction action,
        WorkflowState state,
        bool isQueued
    )
    {
        await StartAsync(ShipOrBookAsync, isQueued);

        var done = await RunAsync(action, new());
        await _flow.Host.Flow.ResumeAsync(FlowTarget.ForApp("post"));
        await _flow.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal((1, 1), (done.Total, done.Changed));
        Assert.InRange(done.LeftToAncestors, isQueued ? 0 : 2, 2);
        Assert.All(await StatesAsync(), one => Assert.Equal(state, one));
        Assert.Empty(_effects);
    }

    [Fact]
    public async Task A_child_whose_ancestors_do_not_match_is_changed()
    {
        await StartAsync(ShipOrBookAsync);

        var done = await RunAsync(BulkAction.Cancel, new() { App = "post" });

        Assert.Equal((1, 1), (done.Changed, done.LeftToAncestors));
        Assert.Equal(["courier"], _effects);
    }

    [Fact]
    public async Task A_child_that_outlives_its_parent_is_changed()
    {
        await StartAsync(flow => flow.StartChild("post/ship", ""));

        var done = await RunAsync(BulkAction.Cancel, new());

        Assert.Equal((1, 1), (done.Changed, done.LeftToAncestors));
        Assert.DoesNotContain(WorkflowState.Running, await StatesAsync());
    }

    [Theory]
    [InlineData(RunStart.Interrupting, true)]
    [InlineData(RunStart.Current, true)]
    [InlineData(RunStart.Current, false)]
    public async Task A_cancellation_spares_children_that_are_clean_up(
        RunStart start,
        bool isCompensation
    )
    {
        await StartAsync(
            async flow =>
            {
                await (
                    isCompensation
                        ? flow.Compensable(
                            () => Note(flow, "pay"),
                            () => flow.Call("post/ship", "")
                        )
                        : flow.Cleanup(() => flow.Call("post/ship", ""))
                );
                throw new StepFailedException("Sold out.");
            },
            start: start
        );

        var done = await RunAsync(BulkAction.Cancel, new() { App = "post" });

        Assert.Equal((0, 2), (done.Total, done.LeftToAncestors));
        Assert.All(await StatesAsync(), one => Assert.Equal(WorkflowState.Running, one));
    }

    [Fact]
    public async Task A_retry_leaves_failed_children_to_their_failed_ancestor()
    {
        _isDown = true;
        await StartAsync(flow => flow.Call("post/ship", ""));
        _isDown = false;

        var done = await RunAsync(BulkAction.Retry, new() { State = WorkflowState.Failed });

        Assert.Equal((1, 0, 2), (done.Changed, done.Failed, done.LeftToAncestors));
        Assert.Equal(3, (await StatesAsync()).Count(state => state == WorkflowState.Running));
    }

    private async Task ShipOrBookAsync(WorkflowContext flow)
    {
        try
        {
            await flow.Call("post/ship", "");
        }
        catch (StepFailedException)
        {
            await Note(flow, "courier");
        }
    }

    private Task Note(WorkflowContext flow, string name) =>
        flow.Step(
            name,
            () =>
            {
                _effects.Enqueue(name);
                return Task.CompletedTask;
            }
        );

    private async Task StartAsync(
        Func<WorkflowContext, Task> order,
        bool isQueued = false,
        RunStart start = RunStart.Current
    )
    {
        _flow = await FlowHost.StartAsync(
            async (flow, _) =>
            {
                await order(flow);
                return "";
            },
            waverless =>
                waverless
                    .AddWorkflow<string>("post/ship", (flow, _) => flow.Call("carry", ""))
                    .AddWorkflow<string>(
                        "post/carry",
                        async (flow, _) =>
                        {
                            await flow.Step(
                                "load",
                                () =>
                                    _isDown
                                        ? throw new StepFailedException("Closed.")
                                        : Task.CompletedTask
                            );
                            await flow.WaitForEvent("delivered");
                        }
                    ),
            start: start
        );
        await (isQueued ? _flow.Host.Flow.PauseAsync(FlowTarget.ForApp("post")) : default);
        await _flow.BeginAsync();
    }

    private IBulkActions Bulk() => _flow.Host.Services.GetRequiredService<IBulkActions>();

    private async Task<BulkOperation> RunAsync(BulkAction action, WorkflowSearch search)
    {
        var done = await Bulk().RunAsync((await Bulk().PrepareAsync(search, action)).Id);
        await _flow.AdvanceAsync(TimeSpan.FromMinutes(1));
        return done;
    }

    private async Task<List<WorkflowState>> StatesAsync() =>
        [.. (await _flow.Workflows.ListAsync()).Workflows.Select(one => one.State)];
}
