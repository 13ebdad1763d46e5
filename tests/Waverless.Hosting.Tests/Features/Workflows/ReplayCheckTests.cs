using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Hosting.Health;
using Waverless.Hosting.Support;
using Waverless.Workflows;

namespace Waverless.Hosting.Workflows;

[ExpectsLog(LogId.WorkflowStuck)]
public sealed class ReplayCheckTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private int _replays;
    private int _steps;
    private int _ids;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("b", "check", "Code: step 'check'")]
    [InlineData("renamed", "check", "Code: step 'check'")]
    [InlineData("other", "pay", "FormerNames")]
    public async Task Code_that_cannot_continue_a_workflow_is_reported_and_changes_nothing(
        string name,
        string step,
        string reason
    )
    {
        await WriteAsync(1);
        await using var node = await StartAsync(name, step);

        await Eventually.HoldsAsync(() => node.Node.Health.Failing.Count > 0);

        Assert.Matches(
            $"app/b .*Workflow '0'.*{reason}",
            Assert.Single(node.Node.Health.Failing).Text
        );
        Assert.Equal(
            WorkflowState.Running,
            (await node.Node.Workflows.FindAsync("app/b", "0", Ct))!.State
        );
        Assert.Equal((1, 0), (_replays, _steps));
    }

    [Fact]
    [ExpectsLog(LogId.InputChanged)]
    public async Task A_changed_input_is_logged_once_for_each_function()
    {
        _ids = 1;
        await WriteAsync(2);
        _ids = 2;
        await using var node = await StartAsync("b", "pay");

        await Eventually.HoldsAsync(() =>
            _replays == 2 && node.Log.Of(LogLevel.Warning).Count() >= 2
        );

        Assert.Collection(
            node.Log.Of(LogLevel.Warning).OrderBy(line => line.Contains("app/b")),
            line => Assert.Matches("app/a .*step 'pay', follows 2 ids", line),
            line => Assert.Matches("app/b .*step 'pay', follows 2 ids", line)
        );
        Assert.Empty(node.Node.Health.Failing);
    }

    [FullRunFact]
    public async Task The_check_replays_a_limited_number_of_workflows_per_function()
    {
        await WriteAsync(ReplayCheck.WorkflowsMax + 1);
        await using var node = await StartAsync("b", "check");

        await Eventually.HoldsAsync(() => node.Node.Health.Failing.Count > 0);

        Assert.Equal((ReplayCheck.WorkflowsMax, 0), (_replays, _steps));
    }

    [FullRunFact]
    public async Task The_report_ends_when_the_workflow_has_ended()
    {
        await WriteAsync(0);
        await using var node = await StartAsync("b", "check");
        await Eventually.HoldsAsync(() => node.Node.Health.Failing.Count > 0);

        await node.Node.Workflows.TerminateAsync("app/b", "0", ct: Ct);

        await Eventually.HoldsAsync(() => node.Node.Health.Failing.Count == 0);
    }

    [FullRunFact]
    public async Task Without_the_defaults_a_start_runs_no_workflow_code()
    {
        await WriteAsync(1);
        await using var node = await StartAsync("b", "check", isStrict: null);

        await Task.Delay(300, Ct);

        Assert.Equal((0, 0), (_replays, node.Node.Health.Failing.Count));
    }

    /// <summary>Leaves waiting workflows of the unchanged function a, and one of b.</summary>
    private async Task WriteAsync(int count)
    {
        await using var node = await StartAsync("b", "pay");
        var workflows = node.Services.GetRequiredService<IWorkflows>();
        await Task.WhenAll(
            Enumerable
                .Range(0, count + 1)
                .Select(id =>
                    workflows
                        .StartAsync(
                            id == 0 ? "app/b" : "app/a",
                            "",
                            new WorkflowOptions { Id = $"{id}" },
                            Ct
                        )
                        .AsTask()
                )
        );
        await Eventually.HoldsAsync(() => _steps > count && node.Node.Backlog.Of("app") == 0);
        (_replays, _steps) = (0, 0);
    }

    private Task<TestNode> StartAsync(string name, string step, bool? isStrict = true) =>
        TestNode.StartAsync(waverless =>
            waverless
                .Configure(options => options.DataFolder = _folder["data"])
                .Configure(options => options.Defaults = _ids > 0 ? "1.3" : options.Defaults)
                .Configure(options => options.Compatibility.StrictReplay = isStrict)
                .AddWorkflow<string>("app/a", (flow, _) => RunAsync(flow, "pay"))
                .AddWorkflow<string>(
                    $"app/{name}",
                    (flow, _) => RunAsync(flow, step),
                    f => f.FormerNames(name == "renamed" ? ["b"] : [])
                )
        );

    private async Task RunAsync(WorkflowContext flow, string step)
    {
        Interlocked.Add(ref _replays, flow.Id == "0" ? 0 : 1);
        _ = flow.Services.GetRequiredService<TimeProvider>();
        for (var i = 0; i < _ids; i++)
        {
            flow.NewGuid();
        }

        await flow.Step(step, () => Task.FromResult(Interlocked.Increment(ref _steps)));
        await flow.WaitForEvent(_ids > 0 ? "go" : $"{flow.NewGuid()}");
    }
}
