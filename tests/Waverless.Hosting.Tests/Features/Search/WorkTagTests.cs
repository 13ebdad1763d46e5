using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Events;
using Waverless.Functions;
using Waverless.Hosting.Support;
using Waverless.Jobs;
using Waverless.Runtime;
using Waverless.Search;
using Waverless.Workflows;

namespace Waverless.Hosting.Search;

public sealed class WorkTagTests
{
    [Fact]
    public async Task Work_has_the_tags_of_its_options_or_else_of_its_sender()
    {
        var later = new WorkflowOptions { Tags = ["own"], Delay = TimeSpan.FromDays(1) };
        await using var node = await StartAsync(app =>
            app.AddWorkflow<int>(
                    "desk/flow",
                    (flow, depth) =>
                        flow.Id == "id" ? flow.WaitForEvent("go")
                        : depth == 0 ? Task.CompletedTask
                        : flow.Call("flow", depth - 1)
                )
                .AddFunction(
                    "desk/next",
                    (FunctionContext _) => Task.CompletedTask,
                    f => f.OnMessage()
                )
                .AddFunction(
                    "desk/job",
                    async (FunctionContext context) =>
                    {
                        await context.StartWorkflowAsync("flow", 1);
                        await context.StartWorkflowAsync("flow", 0, later);
                        await context.StartWorkflowAsync("flow", 0, later with { Delay = default });
                        await context.EnqueueJobAsync("next", default, new() { Tags = ["own"] });
                    },
                    f => f.OnMessage().Sends("flow").Sends("next")
                )
        );

        await node.Flows.StartAsync("desk/flow", 0, later);
        await node.Flows.StartOrRaiseAsync(
            "desk/flow",
            "id",
            0,
            "go",
            0,
            later with
            {
                Delay = default,
            }
        );
        await node.Jobs.EnqueueAsync(
            "desk/job",
            default,
            new() { Tags = ["first"], Then = "next" }
        );

        await CountAsync(new JobSearch { Tags = ["first"], State = JobState.Succeeded }, 2);
        await CountAsync(new JobSearch { Tags = ["own"] }, 1);
        await CountAsync(
            new WorkflowSearch { Tags = ["first"], State = WorkflowState.Succeeded },
            2
        );
        await CountAsync(new WorkflowSearch { Tags = ["own"] }, 4);
        await node.CheckIndexAsync();

        Task CountAsync(WorkSearch search, int count) =>
            Eventually.ReadAsync(() => node.IdsAsync(search), ids => ids.Count == count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [ExpectsLog(Faults.Functions)]
    public async Task A_job_keeps_the_tags_of_all_its_attempts(bool fails)
    {
        var attempts = 0;
        await using var node = await StartAsync(app =>
            app.AddFunction(
                "desk/job",
                async (FunctionContext context) =>
                {
                    Assert.True(await context.AddJobTagsAsync($"try:{++attempts}"));
                    Assert.False(fails || attempts == 1);
                },
                f => f.OnMessage().Retry(2, TimeSpan.FromMilliseconds(1))
            )
        );

        var id = await node.Jobs.EnqueueAsync("desk/job", default, new() { Tags = ["first"] });

        Assert.Equal(["first", "try:1", "try:2"], (await node.Jobs.WaitAsync(id))!.Tags);
        Assert.Equal(
            [id],
            await node.IdsAsync(
                new JobSearch
                {
                    Tags = ["try:1"],
                    State = fails ? JobState.Failed : JobState.Succeeded,
                }
            )
        );
    }

    [Fact]
    public async Task Published_values_show_during_a_step_and_survive_replays_and_continuations()
    {
        var release = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var node = await StartAsync(app =>
            app.AddWorkflow<int>(
                "desk/flow",
                async (flow, round) =>
                {
                    flow.AddTags($"round:{round}");
                    if (round == 0)
                    {
                        flow.SetCustomStatus(new Stage("charging", "4111-1111"));
                        await flow.Step("charge", ct => release.Task.WaitAsync(ct));
                        await flow.Sleep(TimeSpan.FromMilliseconds(1));
                        flow.SetCustomStatus(new Stage("paid", "4111-1111"));
                        flow.ContinueAsNew(1);
                    }
                }
            )
        );
        var id = await node.Flows.StartAsync(
            "desk/flow",
            0,
            new WorkflowOptions { Tags = ["first"] }
        );
        await Eventually.HoldsAsync(async () =>
            (await node.Flows.FindAsync("desk/flow", id))!.ReadCustomStatus<Stage>()?.Name
            == "charging"
        );
        release.SetResult();

        var ended = (await node.Flows.WaitAsync("desk/flow", id))!;

        Assert.Equal(new("paid", "4111-1111"), ended.ReadCustomStatus<Stage>());
        Assert.Equal(["first", "round:1", "round:0"], ended.Tags);
        Assert.Equal([id], await node.IdsAsync(new WorkflowSearch { Tags = ended.Tags }));
        var masked = WorkflowMask.Apply(node.Node.Catalog, ended, []).Workflow.CustomStatus;
        Assert.Contains("paid", masked, StringComparison.Ordinal);
        Assert.DoesNotContain("4111", masked, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Tags_and_statuses_beyond_their_limits_are_refused()
    {
        string[] full =
        [
            .. Enumerable
                .Range(0, WorkTags.CountMax)
                .Select(n => $"{n}".PadLeft(WorkTags.CharsMax)),
        ];
        string[][] invalid =
        [
            [""],
            ["a\nb"],
            [full[0] + "x"],
            [.. full, "x"],
        ];
        Assert.All(
            invalid,
            tags => Assert.Throws<ArgumentException>(() => new JobOptions { Tags = tags })
        );
        await using var node = await StartAsync(app =>
            app.AddWorkflow<int>(
                "desk/flow",
                (flow, _) =>
                {
                    Assert.Throws<ArgumentException>(() => flow.AddTags("x"));
                    Assert.Throws<ArgumentException>(() =>
                        flow.SetCustomStatus(new string('x', WorkSearchExtensions.StatusBytesMax))
                    );
                    return Task.CompletedTask;
                }
            )
        );

        await node.Flows.StartAsync("desk/flow", 0, new WorkflowOptions { Tags = full });

        await Eventually.HoldsAsync(async () =>
            await node.IdsAsync(new WorkflowSearch { Tags = full, State = WorkflowState.Succeeded })
                is [_]
        );
    }

    [Fact]
    public void A_workflow_keeps_its_tags_and_status_in_JSON()
    {
        var flow = new Workflow
        {
            Id = "id",
            Function = new("desk", "flow"),
            Published = new(new("own"), "7", []),
        };

        var copy = JsonSerializer.Deserialize<Workflow>(JsonSerializer.Serialize(flow))!;

        Assert.Equal(["own"], copy.Tags);
        Assert.Equal(7, copy.ReadCustomStatus<int>());
    }

    [Fact]
    public async Task A_workflow_does_not_take_the_tags_of_an_event()
    {
        await using var node = await StartAsync(app =>
            app.AddWorkflow<int>(
                    "desk/flow",
                    async (flow, _) =>
                    {
                        await flow.WaitForEvent("go");
                        flow.AddTags("own");
                    }
                )
                .AddFunction(
                    "desk/job",
                    async (FunctionContext context) =>
                        await context.RaiseWorkflowEventAsync("flow", "id", "go", 0),
                    f => f.OnMessage().Sends("flow")
                )
        );
        await node.Flows.StartAsync("desk/flow", 0, new WorkflowOptions { Id = "id" });
        await Eventually.HoldsAsync(async () =>
            await node.Flows.FindAsync("desk/flow", "id") is { WaitsFor: [not "start"] }
        );

        await node.Jobs.EnqueueAsync("desk/job", default, new() { Tags = ["other"] });

        Assert.Equal(["own"], (await node.Flows.WaitAsync("desk/flow", "id"))!.Tags);
    }

    private static Task<TestNode> StartAsync(Action<IWaverlessBuilder> describe) =>
        TestNode.StartAsync(app => describe(app.UseMemory().AddSearchIndex()));

    private sealed record Stage(string Name, [property: Sensitive] string Card);
}
