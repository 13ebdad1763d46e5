using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.Jobs;
using Waverless.Tenancy;

namespace Waverless.AspNetCore.Tenancy;

/// <summary>Node 1 erases a tenant whose jobs run on the owner and on the other worker.</summary>
public sealed class ClusterErasureTests
{
    private readonly ConcurrentDictionary<string, CancellationToken> _running = new();
    private readonly TaskCompletionSource _release = new();

    [FullRunFact]
    public async Task An_erasure_cancels_the_jobs_of_its_tenant_on_all_nodes()
    {
        await using var cluster = await WebCluster.StartAsync(
            3,
            waverless =>
                waverless
                    .UseTenants(_ => { })
                    .AddFunction("crm/on2", WorkAsync, f => f.OnMessage().Affinity([], null, [2]))
                    .AddFunction("crm/on3", WorkAsync, f => f.OnMessage().Affinity([], null, [3]))
        );
        var services = cluster.ServicesOf(1);
        var jobs = services.GetRequiredService<IJobs>();
        foreach (var tenant in (string[])["gone", "kept"])
        {
            using var scope = TenantScope.Begin(tenant);
            await jobs.EnqueueJsonAsync("crm/on2", $"{tenant} 2");
            await jobs.EnqueueJsonAsync("crm/on3", $"{tenant} 3");
        }

        await Eventually.HoldsAsync(() => _running.Count == 4);
        using (TenantScope.BeginAcross())
        {
            await services.GetRequiredService<ITenants>().EraseAsync("gone");
        }

        await Eventually.HoldsAsync(() => Cancelled().Count() >= 2);
        Assert.Equal(["gone 2", "gone 3"], Cancelled());
        _release.SetResult();
    }

    private IEnumerable<string> Cancelled() =>
        _running.Where(run => run.Value.IsCancellationRequested).Select(run => run.Key).Order();

    private Task WorkAsync(string name, CancellationToken ct)
    {
        _running[name] = ct;
        return _release.Task.WaitAsync(ct);
    }
}
