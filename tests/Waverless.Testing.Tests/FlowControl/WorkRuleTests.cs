using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.Flow;

/// <summary>How workflows, jobs and events end, and what they pass on.</summary>
public sealed class WorkRuleTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly List<string> _log = [];

    [Fact]
    public async Task A_termination_stops_steps_and_children()
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                await (
                    input == "child"
                        ? context.Step("work", ct => WorkAsync(context.Services, "child", 9, ct))
                        : Task.WhenAll(
                            context.Call("flow", "child"),
                            context.Step("work", ct => WorkAsync(context.Services, "step", 5, ct))
                        )
                );
                return "";
            }
        );
        var id = await flow.Workflows.StartAsync(FlowHost.Function, "");
        await flow.AdvanceAsync(Second);

        await flow.Workflows.TerminateAsync(FlowHost.Function, id);
        await flow.AdvanceAsync(Second);
        Assert.Equal(WorkflowState.Terminated, (await flow.FindAsync(id)).State);
        await flow.AdvanceAsync(Second * 60);
        Assert.Empty(_log);
    }

    [Theory]
    [InlineData(".")]
    [InlineData("..")]
    public async Task A_workflow_can_have_dots_as_its_id(string id)
    {
        await using var flow = await FlowHost.StartAsync(
            (context, _) => Task.FromResult(context.Id)
        );

        Assert.Equal($"\"{id}\"", await flow.ResultAsync(await flow.BeginAsync("", id)));
    }

    [Fact]
    public async Task An_error_status_fails_a_job()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction("app/find", () => FunctionResponse.Problem(404, "no tea"))
                .AddFunction("app/next", () => _log.Add("next"))
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueTextAsync("app/find", "", new JobOptions { Then = "next" });
        await host.RunUntilIdleAsync();

        Assert.Equal(JobState.Failed, (await jobs.FindAsync(id))!.State);
        Assert.Empty(_log);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("acme")]
    public async Task A_priority_passes_on_with_or_without_a_fairness_key(string? key)
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddFunction(
                    "app/first",
                    async (FunctionContext context) =>
                    {
                        _log.Add($"{context.Priority}");
                        await context.EnqueueTextAsync("next", "");
                    },
                    f => f.OnMessage().Sends("next")
                )
                .AddFunction(
                    "app/next",
                    (FunctionContext context) => _log.Add($"{context.Priority}"),
                    f => f.OnMessage().Concurrency(1)
                )
        );
        var options = new JobOptions
        {
            Priority = MessagePriority.High,
            FairnessKey = key,
            Then = "next",
        };

        await host.Services.GetRequiredService<IJobs>().EnqueueTextAsync("app/first", "", options);
        await host.RunUntilIdleAsync();

        Assert.Equal("High High High", string.Join(' ', _log));
    }

    [Fact]
    public void Options_with_normal_priority_equal_the_defaults()
    {
        Assert.Equal(MessageOptions.Default, new() { Priority = MessagePriority.Normal });
        Assert.Equal(new JobOptions(), new() { Priority = MessagePriority.Normal });
        Assert.NotEqual(MessageOptions.Default, new() { Priority = MessagePriority.Low });
    }

    [Fact]
    public async Task A_full_backlog_of_one_key_does_not_refuse_other_keys()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .Configure(options => options.BacklogMax = 3)
                .AddFunction("app/work", (TimeProvider time) => Task.Delay(Second, time))
        );
        for (var count = 0; count < 3; count++)
        {
            await host.Store("app").EnqueueTextAsync("work", "", new() { PartitionKey = "a" });
        }

        var other = await host.Store("app")
            .EnqueueTextAsync("work", "", new() { PartitionKey = "b" });
        await host.AdvanceAsync(Second * 5);

        Assert.True(other.IsCommitted);
    }

    private async Task WorkAsync(
        IServiceProvider services,
        string name,
        int seconds,
        CancellationToken ct
    )
    {
        await Task.Delay(Second * seconds, services.GetRequiredService<TimeProvider>(), ct);
        _log.Add(name);
    }
}
