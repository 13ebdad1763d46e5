using Microsoft.Extensions.DependencyInjection;
using Waverless.Functions;
using Waverless.Invocations;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Testing.Workflows;
using Waverless.Workflows;

namespace Waverless.Testing.Flow;

/// <summary>Workflows, jobs and events with and without <c>Waverless:Defaults</c>.</summary>
public sealed class EarlierDefaultsTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private readonly List<string> _log = [];

    [Theory]
    [InlineData(null, 5, "step child")]
    [InlineData(null, 40, "child")]
    [InlineData("1.2", 5, "")]
    [ExpectsLog(LogId.TrapMet)]
    public async Task Only_the_new_defaults_terminate_steps_and_children(
        string? defaults,
        int seconds,
        string expected
    )
    {
        await using var flow = await FlowHost.StartAsync(
            async (context, input) =>
            {
                await (
                    input == "child"
                        ? context.Step("work", ct => WorkAsync(context.Services, "child", 9, ct))
                        : Task.WhenAll(
                            context.Call("flow", "child"),
                            context.Step(
                                "work",
                                ct => WorkAsync(context.Services, "step", seconds, ct)
                            )
                        )
                );
                return "";
            },
            waverless => waverless.Configure(options => options.Defaults = defaults)
        );
        var id = await flow.Workflows.StartAsync(FlowHost.Function, "");
        await flow.AdvanceAsync(Second);

        await flow.Workflows.TerminateAsync(FlowHost.Function, id);
        await flow.AdvanceAsync(Second);
        Assert.Equal(WorkflowState.Terminated, (await flow.FindAsync(id)).State);
        await flow.AdvanceAsync(Second * 60);

        Assert.Equal(expected, string.Join(' ', _log));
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

    [Theory]
    [InlineData(null, JobState.Succeeded)]
    [InlineData("1.2", JobState.Failed)]
    [ExpectsLog(LogId.TrapMet)]
    public async Task Only_the_new_defaults_fail_a_job_by_its_status(
        string? defaults,
        JobState state
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .Configure(options => options.Defaults = defaults)
                .AddFunction("app/find", () => FunctionResponse.Problem(404, "no tea"))
                .AddFunction("app/next", () => _log.Add("next"))
        );
        var jobs = host.Services.GetRequiredService<IJobs>();

        var id = await jobs.EnqueueTextAsync("app/find", "", new JobOptions { Then = "next" });
        await host.RunUntilIdleAsync();

        Assert.Equal(state, (await jobs.FindAsync(id))!.State);
        Assert.Equal(state == JobState.Succeeded, _log is ["next"]);
    }

    [Fact]
    [ExpectsLog(Faults.Functions, LogId.TrapMet)]
    public async Task An_event_that_exceeds_a_limit_is_retried()
    {
        var runs = 0;
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless.AddFunction(
                "app/big",
                () =>
                    ++runs > 1
                        ? ""
                        : throw new InvocationRefusedException(
                            InvocationStatus.TooLarge,
                            "Too large."
                        )
            )
        );

        await host.Store("app").EnqueueTextAsync("big", "");
        await host.AdvanceAsync(Second);

        Assert.Equal(2, runs);
    }

    [Theory]
    [InlineData(null, null, "High Normal Normal")]
    [InlineData(null, "acme", "High High High")]
    [InlineData("1.2", null, "High High High")]
    public async Task A_priority_passes_on_with_a_fairness_key_or_the_new_defaults(
        string? defaults,
        string? key,
        string expected
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .Configure(options => options.Defaults = defaults)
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

        Assert.Equal(expected, string.Join(' ', _log));
    }

    [Fact]
    public void Options_with_normal_priority_equal_the_defaults()
    {
        Assert.Equal(MessageOptions.Default, new() { Priority = MessagePriority.Normal });
        Assert.Equal(new JobOptions(), new() { Priority = MessagePriority.Normal });
        Assert.NotEqual(MessageOptions.Default, new() { Priority = MessagePriority.Low });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_shared_backlog_refuses_all_keys(bool isShared)
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .Configure(options =>
                    (options.BacklogMax, options.Compatibility.SharedBacklog) = (3, isShared)
                )
                .AddFunction("app/work", (TimeProvider time) => Task.Delay(Second, time))
        );
        for (var count = 0; count < 3; count++)
        {
            await host.Store("app").EnqueueTextAsync("work", "", new() { PartitionKey = "a" });
        }

        var other = await host.Store("app")
            .EnqueueTextAsync("work", "", new() { PartitionKey = "b" });
        await host.AdvanceAsync(Second * 5);

        Assert.Equal(!isShared, other.IsCommitted);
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
