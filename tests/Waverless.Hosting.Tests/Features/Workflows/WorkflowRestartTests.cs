using Microsoft.Extensions.DependencyInjection;
using Waverless.Hosting.Support;
using Waverless.Workflows;

namespace Waverless.Hosting.Workflows;

/// <summary>Workflows continue from the files of a node that has stopped.</summary>
public sealed class WorkflowRestartTests
{
    private readonly List<string> _log = [];
    private TaskCompletionSource _isBusy = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_workflow_continues_after_each_restart()
    {
        using var folder = new TempFolder();
        await using (var first = await StartAsync(folder))
        {
            await Workflows(first)
                .StartAsync("app/flow", "tea", new WorkflowOptions { Id = "1" }, Ct);
            await UntilAsync(first, "event 'go'");
        }

        await using (var second = await StartAsync(folder))
        {
            Assert.True(await Workflows(second).RaiseEventAsync("app/flow", "1", "go", ct: Ct));
            await _isBusy.Task;
        }

        // The node has stopped during the step, which therefore runs again.
        _isBusy = new TaskCompletionSource();
        await using var third = await StartAsync(folder);
        var ended = await Workflows(third).WaitAsync("app/flow", "1", Ct);

        Assert.Equal((WorkflowState.Succeeded, null), (ended!.State, ended.Error));
        Assert.Equal("\"tea\"", ended.Result!.Value.Text);
        Assert.Equal(["one", "long", "long", "three"], _log);
    }

    private Task<TestNode> StartAsync(TempFolder folder)
    {
        var isLast = _log.Contains("long");
        return TestNode.StartAsync(waverless =>
            waverless
                .Configure(options => options.DataFolder = folder["data"])
                .AddWorkflow(
                    "app/flow",
                    async (WorkflowContext flow, string input) =>
                    {
                        await flow.Step("one", () => Note("one"));
                        await flow.WaitForEvent("go");
                        await flow.Step(
                            "long",
                            async ct =>
                            {
                                await Note("long");
                                _isBusy.TrySetResult();
                                await Task.Delay(
                                    isLast ? TimeSpan.Zero : Timeout.InfiniteTimeSpan,
                                    ct
                                );
                            }
                        );
                        await flow.Sleep(TimeSpan.FromMilliseconds(5));
                        await flow.Step("three", () => Note("three"));
                        return input;
                    }
                )
        );
    }

    private static async Task UntilAsync(TestNode node, string waitsFor)
    {
        await Eventually.HoldsAsync(async () =>
        {
            var workflow = await Workflows(node).FindAsync("app/flow", "1", Ct);
            return workflow!.WaitsFor.Any(wait => wait.Contains(waitsFor));
        });
    }

    private static IWorkflows Workflows(TestNode node) =>
        node.Services.GetRequiredService<IWorkflows>();

    private Task Note(string text)
    {
        lock (_log)
        {
            _log.Add(text);
        }

        return Task.CompletedTask;
    }
}
