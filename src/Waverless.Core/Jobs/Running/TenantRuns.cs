using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Kv.Transfer;

namespace Waverless.Jobs;

/// <summary>Cancels the running jobs and workflows of a tenant at its erasure. Thread-safe.</summary>
/// <remarks>Such runs can no longer commit, but could still send the tenant's data elsewhere.</remarks>
internal sealed class TenantRuns
{
    private readonly ConcurrentDictionary<JobRun, string> _tenants = new();
    private readonly Closures _closures;

    public TenantRuns(Closures closures, BackgroundTasks tasks)
    {
        _closures = closures;
        closures.Changed += (closure, hasBegun) =>
        {
            if (hasBegun && closure.Kind == ClosureKind.Erasure)
            {
                foreach (var (run, _) in _tenants.Where(one => one.Value == closure.Scope.Tenant))
                {
                    // The callbacks of a token are user code, which can block.
                    tasks.Start(() =>
                    {
                        run.Erase();
                        return Task.CompletedTask;
                    });
                }
            }
        };
    }

    public void Add(JobRun run, string tenant)
    {
        _tenants[run] = tenant;
        foreach (var closure in _closures.Active)
        {
            if (closure.Kind == ClosureKind.Erasure && closure.Scope.Tenant == tenant)
            {
                run.Erase();
            }
        }
    }

    public void Remove(JobRun run) => _tenants.TryRemove(run, out _);
}
