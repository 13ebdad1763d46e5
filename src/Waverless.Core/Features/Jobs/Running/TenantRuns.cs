using System.Collections.Concurrent;
using Waverless.Concurrency;
using Waverless.Kv.Transfer;

namespace Waverless.Jobs;

/// <summary>Cancels the running jobs and workflows of a tenant at its erasure. Thread-safe.</summary>
/// <remarks>Such runs can no longer commit, but could still send the tenant's data elsewhere.</remarks>
internal sealed class TenantRuns
{
    private readonly ConcurrentDictionary<JobRun, string> _tenants = new();
    private readonly Lockouts _lockouts;

    public TenantRuns(Lockouts lockouts, BackgroundTasks tasks)
    {
        _lockouts = lockouts;
        lockouts.Changed += (lockout, hasBegun) =>
        {
            if (hasBegun && lockout.Kind == LockoutKind.Erasure)
            {
                foreach (var (run, _) in _tenants.Where(one => one.Value == lockout.Scope.Tenant))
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
        foreach (var lockout in _lockouts.Active)
        {
            if (lockout.Kind == LockoutKind.Erasure && lockout.Scope.Tenant == tenant)
            {
                run.Erase();
            }
        }
    }

    public void Remove(JobRun run) => _tenants.TryRemove(run, out _);
}
