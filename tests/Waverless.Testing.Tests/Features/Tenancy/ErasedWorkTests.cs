using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Jobs;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Testing.Tenancy;

/// <summary>The erasure of a tenant meets its running work.</summary>
public sealed class ErasedWorkTests
{
    private readonly ConcurrentDictionary<string, CancellationToken> _running = new();
    private readonly TaskCompletionSource _release = new();

    [Fact]
    public async Task An_erasure_cancels_the_jobs_steps_and_calls_of_its_tenant_alone()
    {
        await using var host = await WaverlessTestHost.StartAsync(waverless =>
            waverless
                .UseTenants(_ => { })
                .AddFunction("crm/work", WorkAsync, f => f.OnMessage().Rpc())
                .AddWorkflow(
                    "crm/step",
                    (WorkflowContext flow, string name) =>
                        flow.Step("work", ct => WorkAsync(name, ct))
                )
                .AddWorkflow(
                    "crm/call",
                    (WorkflowContext flow, string name) => flow.Call<string>("crm/work", name)
                )
        );
        var jobs = host.Services.GetRequiredService<IJobs>();
        var workflows = host.Services.GetRequiredService<IWorkflows>();
        foreach (var tenant in (string[])["gone", "kept"])
        {
            using var scope = TenantScope.Begin(tenant);
            await jobs.EnqueueJsonAsync("crm/work", $"{tenant} job");
            await workflows.StartAsync(
                "crm/step",
                $"{tenant} step",
                new WorkflowOptions { Id = "1" }
            );
            await workflows.StartAsync(
                "crm/call",
                $"{tenant} call",
                new WorkflowOptions { Id = "1" }
            );
        }

        var ran = host.RunUntilIdleAsync();
        await Eventually.HoldsAsync(() => _running.Count == 6);
        using (TenantScope.BeginAcross())
        {
            await host.Services.GetRequiredService<ITenants>().EraseAsync("gone");
        }

        await Eventually.HoldsAsync(() => Cancelled().Count() >= 3);
        Assert.Equal(["gone call", "gone job", "gone step"], Cancelled());
        _release.SetResult();
        await ran;
        await host.AdvanceAsync(TimeSpan.FromMinutes(10));

        Assert.Equal(6, _running.Count);
        foreach (var (tenant, count) in new[] { ("gone", 0), ("kept", 1) })
        {
            using var scope = TenantScope.Begin(tenant);
            Assert.Equal(count, (await jobs.ListAsync(new())).Jobs.Count);
            Assert.Equal(
                count == 0 ? null : WorkflowState.Succeeded,
                (await workflows.FindAsync("crm/step", "1"))?.State
            );
        }
    }

    private IEnumerable<string> Cancelled() =>
        _running.Where(run => run.Value.IsCancellationRequested).Select(run => run.Key).Order();

    private async Task<string> WorkAsync(string name, CancellationToken ct)
    {
        _running[_running.ContainsKey(name) ? $"{name} again" : name] = ct;
        await _release.Task.WaitAsync(ct);
        return name;
    }
}
