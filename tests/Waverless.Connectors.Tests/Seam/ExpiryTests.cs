using System.Collections.Concurrent;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Flow;
using Waverless.Hosting.Connectors;
using Waverless.Kv;
using Waverless.Runtime;
using Waverless.Testing;
using Waverless.Workflows;

namespace Waverless.Connectors.Seam;

public sealed class ExpiryTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    [ExpectsLog(LogId.MessageExpired)]
    public async Task A_waiting_message_expires_but_the_work_of_a_started_message_does_not(
        int batch
    )
    {
        var runs = new ConcurrentQueue<string>();
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddMessageSource("in", "shop/take", _ => throw new NotSupportedException())
                .AddFunction(
                    "shop/take",
                    async (string text, FunctionContext context) =>
                        await context.EnqueueTextAsync(
                            "shop/next",
                            text,
                            new() { Delay = TimeSpan.FromDays(1) }
                        ),
                    f => f.OnMessage().Batch(batch, TimeSpan.Zero).Sends("shop/next")
                )
                .AddFunction(
                    "shop/next",
                    (string text, FunctionContext context) =>
                        runs.Enqueue($"{text} {context.Priority}"),
                    f => f.OnMessage()
                )
        );
        var flow = host.Services.GetRequiredService<IFlowControl>();
        await flow.PauseAsync(FlowTarget.ForApp("shop"));
        foreach (var hours in new[] { 3, 1, 4 })
        {
            await host.DeliverAsync(
                "in",
                new()
                {
                    Payload = Encoding.UTF8.GetBytes($"{hours}"),
                    OrderingKey = "k",
                    Priority = MessagePriority.High,
                    ExpiresAt = host.Time.GetUtcNow().AddHours(hours),
                }
            );
        }

        await host.AdvanceAsync(TimeSpan.FromHours(2));
        await flow.ResumeAsync(FlowTarget.ForApp("shop"));
        await host.AdvanceAsync(TimeSpan.FromDays(2));

        Assert.Equal(["3 High", "4 High"], runs.Order());
        Assert.Empty((await host.DeadLetters.ListAsync(new())).Letters);
    }

    [Fact]
    [ExpectsLog(LogId.MessageExpired)]
    public async Task An_expired_message_starts_no_workflow_but_a_started_workflow_continues()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .AddMessageSource("in", "shop/flow", _ => throw new NotSupportedException())
                .AddWorkflow(
                    "shop/flow",
                    async (WorkflowContext flow, int hours) =>
                    {
                        await flow.Sleep(TimeSpan.FromDays(1));
                        return hours;
                    },
                    f => f.OnMessage()
                )
        );
        var control = host.Services.GetRequiredService<IFlowControl>();
        await control.PauseAsync(FlowTarget.ForApp("shop"));
        foreach (var hours in new[] { 1, 3 })
        {
            await host.DeliverAsync(
                "in",
                new()
                {
                    Payload = Encoding.UTF8.GetBytes($"{hours}"),
                    OrderingKey = "k",
                    ExpiresAt = host.Time.GetUtcNow().AddHours(hours),
                }
            );
        }

        await host.AdvanceAsync(TimeSpan.FromHours(2));
        await control.ResumeAsync(FlowTarget.ForApp("shop"));
        await host.AdvanceAsync(TimeSpan.FromDays(2));

        var workflows = host.Services.GetRequiredService<IWorkflows>();
        var started = Assert.Single((await workflows.ListAsync()).Workflows);
        Assert.Equal("3", (await workflows.FindAsync("shop/flow", started.Id))!.Result?.Text);
        Assert.Empty((await host.DeadLetters.ListAsync(new())).Letters);
    }
}
