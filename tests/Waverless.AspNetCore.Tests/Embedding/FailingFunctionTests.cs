using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Jobs;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Embedding;

public sealed class FailingFunctionTests
{
    [Fact]
    public async Task Consecutive_failures_degrade_the_node_until_a_run_succeeds()
    {
        await using var node = await WebNode.StartAsync(w =>
            w.AddFunction("shop/pay", (int status) => Results.StatusCode(status), f => f.Get())
        );
        (string Status, int Calls, string Health)[] steps =
        [
            ("500", 2, "Healthy"),
            ("404", 3, "Healthy"),
            ("invalid", 3, "Healthy"),
            ("500", 1, "Degraded"),
            ("200", 1, "Healthy"),
            ("500", 19, "Healthy"),
            ("500", 1, "Degraded"),
        ];

        foreach (var (status, calls, health) in steps)
        {
            for (var i = 0; i < calls; i++)
            {
                using var response = await node.Client.GetAsync($"/shop/pay?status={status}");
            }

            Assert.Equal(health, await node.Client.GetStringAsync("/health/ready"));
            Assert.Equal("Healthy", await node.Client.GetStringAsync("/health/live"));
        }
    }

    [Fact]
    [ExpectsLog(LogId.FunctionThrew, LogId.EventFailed, LogId.DeadLetter, LogId.WorkflowFailed)]
    public async Task Failing_jobs_and_workflows_show_in_health_the_overview_and_doctor()
    {
        await using var node = await WebNode.StartAsync(w =>
        {
            w.Services.AddScoped<Random>(_ =>
                throw new InvalidOperationException("Not configured.")
            );
            w.AddFunction(
                    "shop/draw",
                    (Random random) => random.Next(),
                    f => f.OnMessage().Retry(attempts: 1)
                )
                .AddWorkflow(
                    "shop/ship",
                    (WorkflowContext flow, string item) =>
                        flow.Step("pack", () => Task.FromException(new StepFailedException(item)))
                );
        });

        for (var i = 0; i < 3; i++)
        {
            await node.Services.GetRequiredService<IJobs>().EnqueueTextAsync("shop/draw", "");
            await node.Services.GetRequiredService<IWorkflows>().StartAsync("shop/ship", "box");
        }

        foreach (
            var path in (string[])
                ["/health", "/_waverless/api/v1/overview", "/_waverless/api/v1/doctor"]
        )
        {
            await Eventually.HoldsAsync(async () =>
                await node.Client.GetStringAsync(path) is var text
                && text.Contains("The last 3 runs of shop/draw failed.", StringComparison.Ordinal)
                && text.Contains("The last 3 runs of shop/ship failed.", StringComparison.Ordinal)
            );
        }
    }
}
