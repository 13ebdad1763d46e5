using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Kv.Transfer;

namespace Waverless.Nodes;

/// <summary>Shows the lockouts in health that are found at the start, or that last long.</summary>
internal sealed class LockoutAlerts(FlowRules rules, BackgroundTasks tasks)
{
    private static readonly TimeSpan AlertDelay = TimeSpan.FromMinutes(5);

    private readonly Dictionary<Lockout, ITimer> _timers = [];

    /// <summary>Handles <see cref="Lockouts.Changed"/>.</summary>
    public void OnChanged(Lockout lockout, bool hasBegun)
    {
        lock (_timers)
        {
            if (hasBegun)
            {
                (_timers[lockout] = tasks.CreateTimer(() => Report(lockout))).Change(
                    AlertDelay,
                    Timeout.InfiniteTimeSpan
                );
            }
            else if (_timers.Remove(lockout, out var timer))
            {
                timer.Dispose();
                tasks.Health.Clear(NodeWork.Lockout, lockout.Scope);
            }
        }

        if (!rules.IsLoaded)
        {
            Report(lockout);
        }
    }

    /// <summary>Shows a lockout in health, unless the lockout has ended.</summary>
    public void Report(Lockout lockout)
    {
        lock (_timers)
        {
            if (_timers.ContainsKey(lockout))
            {
                tasks.Health.GiveUp(NodeWork.Lockout, lockout.Scope, lockout.Reason);
            }
        }
    }
}
