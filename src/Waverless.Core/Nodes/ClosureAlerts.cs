using Waverless.Concurrency;
using Waverless.Flow;
using Waverless.Kv.Transfer;

namespace Waverless.Nodes;

/// <summary>Shows the closures in health that are found at the start, or that last long.</summary>
internal sealed class ClosureAlerts(FlowRules rules, BackgroundTasks tasks)
{
    private static readonly TimeSpan AlertDelay = TimeSpan.FromMinutes(5);

    private readonly Dictionary<Closure, ITimer> _timers = [];

    /// <summary>Handles <see cref="Closures.Changed"/>.</summary>
    public void OnChanged(Closure closure, bool hasBegun)
    {
        lock (_timers)
        {
            if (hasBegun)
            {
                (_timers[closure] = tasks.CreateTimer(() => Report(closure))).Change(
                    AlertDelay,
                    Timeout.InfiniteTimeSpan
                );
            }
            else if (_timers.Remove(closure, out var timer))
            {
                timer.Dispose();
                tasks.Health.Clear(NodeWork.Closure, closure.Scope);
            }
        }

        if (!rules.IsLoaded)
        {
            Report(closure);
        }
    }

    /// <summary>Shows a closure in health, unless the closure has ended.</summary>
    public void Report(Closure closure)
    {
        lock (_timers)
        {
            if (_timers.ContainsKey(closure))
            {
                tasks.Health.GiveUp(NodeWork.Closure, closure.Scope, closure.Reason);
            }
        }
    }
}
