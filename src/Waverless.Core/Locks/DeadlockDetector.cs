using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>
/// Detects deadlocks between invocations on this node. Resolves each deadlock by ending one of the
/// waits. Thread-safe.
/// </summary>
/// <remarks>
/// The detector considers only waits that last for two consecutive checks. A brief cycle may resolve
/// itself, because a function can release a lock while it is still waiting. Checks run only while an
/// invocation is waiting.
/// </remarks>
/// <param name="time">Clock of the node.</param>
/// <param name="scheduler">Runs the checks.</param>
/// <param name="health">Receives unexpected exceptions, and waits that make no progress.</param>
/// <param name="findInCluster">
/// Finds invocations of this node that are part of a deadlock with other nodes, and describes the
/// deadlock. Null if the node is not in a cluster.
/// </param>
/// <param name="stopping">Cancelled when the node stops.</param>
internal sealed class DeadlockDetector(
    TimeProvider time,
    TaskScheduler scheduler,
    BackgroundHealth health,
    Func<Task<List<(InvocationRef Waiter, string Deadlock)>>>? findInCluster,
    CancellationToken stopping
)
{
    /// <summary>Time between two checks.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// Number of local deadlock checks per cluster-wide check. A cluster-wide check is due whenever
    /// the oldest wait has lasted for a multiple of this number of checks.
    /// </summary>
    public const int ChecksPerCluster = 4;

    /// <summary>Number of checks after which a wait counts as stalled.</summary>
    public const int ChecksPerStall = 20;

    /// <summary>
    /// Maximum number of waits that one deadlock check examines. The oldest waits are examined first.
    /// </summary>
    public const int ComparedMax = 1_000;

    private readonly Lock _lock = new();
    private readonly LinkedList<BlockedInvocation> _waits = new();
    private FunctionAddress[] _stalled = [];
    private bool _isRunning;

    /// <summary>
    /// Registers a wait. Does nothing if <paramref name="wait"/> is null, which means that the
    /// invocation runs on another node.
    /// </summary>
    public void Begin(BlockedInvocation? wait)
    {
        if (wait is null)
        {
            return;
        }

        for (var waiter = wait.Waiter; waiter is not null; waiter = waiter.Parent)
        {
            waiter.WaitReason = wait;
        }

        lock (_lock)
        {
            wait.Node = _waits.AddLast(wait);
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        // The loop outlives the invocation that starts it, so it must not inherit that context.
        using var detached = ExecutionContext.SuppressFlow();
        health.Observe(
            Task.Factory.StartNew(
                    RunAsync,
                    CancellationToken.None,
                    TaskCreationOptions.DenyChildAttach,
                    scheduler
                )
                .Unwrap(),
            "locks"
        );
    }

    /// <summary>Removes a wait that has ended.</summary>
    /// <param name="wait">The wait. Null if the invocation runs on another node.</param>
    /// <param name="isGranted">
    /// Whether the invocation received the lock that it waited for, or was allowed to start.
    /// </param>
    public void End(BlockedInvocation? wait, bool isGranted)
    {
        if (wait is null)
        {
            return;
        }

        lock (_lock)
        {
            if (wait.Node is { } node)
            {
                wait.Node = null;
                _waits.Remove(node);
            }
        }

        // If the wait succeeded, clear WaitReason on the invocation and its callers. If the wait
        // failed, keep WaitReason, so that timeout errors can report the cause.
        var waiter = isGranted ? wait.Waiter : null;
        for (; waiter is not null; waiter = waiter.Parent)
        {
            waiter.WaitReason = waiter.WaitReason == wait ? null : waiter.WaitReason;
        }
    }

    public List<LockWait> DatabaseWaits()
    {
        lock (_lock)
        {
            return [.. _waits.Select(wait => wait.InDatabase).OfType<LockWait>()];
        }
    }

    /// <summary>
    /// Resolves the deadlocks with the database in which a function can run again. This needs no second
    /// check, because a mistake costs only that run. Returns whether there were any.
    /// </summary>
    public bool ResolveByReruns() => Resolve(onlyByReruns: true);

    /// <summary>Returns the waits in the node by which one invocation depends on another.</summary>
    /// <param name="waiters">Invocations whose waits are examined, including those of their callees.</param>
    /// <param name="blockers">Invocations that cannot continue.</param>
    public List<(BlockedInvocation Wait, Invocation Blocker)> FindWaits(
        List<Invocation> waiters,
        List<Invocation> blockers
    )
    {
        var blocked = new BlockedSet(blockers);
        lock (_lock)
        {
            return
            [
                .. from wait in _waits.Take(ComparedMax)
                where wait is { IsGranted: false, Deadlock: null, IsForTransaction: false }
                where waiters.Exists(wait.Waiter.IsCalledBy)
                let blocker = wait.FindBlocker(blocked)
                where blocker is not null
                select (wait, blocker),
            ];
        }
    }

    private async Task RunAsync()
    {
        var inCluster = Task.CompletedTask;
        do
        {
            await Task.Delay(CheckInterval, time, stopping);
            if (findInCluster is not null && inCluster.IsCompleted && IsClusterDue())
            {
                inCluster = EndInClusterAsync(findInCluster);
                health.Observe(inCluster, "locks");
            }
        } while (Check());
    }

    private bool IsClusterDue()
    {
        lock (_lock)
        {
            var checks = _waits.First?.Value.Checks ?? 0;
            return checks > 0 && checks % ChecksPerCluster == 0;
        }
    }

    private async Task EndInClusterAsync(
        Func<Task<List<(InvocationRef Waiter, string Deadlock)>>> find
    )
    {
        foreach (var (waiter, deadlock) in await find())
        {
            BlockedInvocation? wait;
            lock (_lock)
            {
                wait = _waits.FirstOrDefault(wait => wait.Waiter.Id == waiter.Id);
            }

            wait?.End(deadlock, runsAgain: wait is { InDatabase: not null, Waiter.CallDepth: 0 });
        }
    }

    /// <summary>
    /// Checks for deadlocks once. Returns false if no invocation is waiting.
    /// </summary>
    private bool Check()
    {
        Resolve(onlyByReruns: false);
        lock (_lock)
        {
            foreach (var wait in _waits)
            {
                wait.Checks++;
            }

            ReportStalls();
            return _isRunning = _waits.Count > 0;
        }
    }

    private void ReportStalls()
    {
        var stalled = _waits.Where(wait => wait.IsStalled).ToLookup(wait => wait.Waiter.Address);
        foreach (var function in _stalled.Where(function => !stalled.Contains(function)))
        {
            health.Clear(WorkKind.Progress, function);
        }

        foreach (var waits in stalled)
        {
            // Other waits are usually a result of those in the database.
            var cause = waits.MaxBy(wait => wait.InDatabase is not null)!;
            health.Fail(
                WorkKind.Progress,
                waits.Key,
                $"{cause.Describe()}. Waiting runs: {waits.Count()}"
            );
        }

        _stalled = [.. stalled.Select(waits => waits.Key)];
    }

    private bool Resolve(bool onlyByReruns)
    {
        List<Victim> victims = [];
        lock (_lock)
        {
            var waits = _waits
                .Where(wait =>
                    (onlyByReruns || wait.Checks > 0)
                    && wait is { IsGranted: false, Deadlock: null }
                )
                .Take(ComparedMax)
                .ToList();
            while (FindCycle(waits, includesSuspects: onlyByReruns) is { } victim)
            {
                victims.Add(victim);
                waits.Remove(victim.Wait);
            }
        }

        victims.RemoveAll(victim => onlyByReruns && !victim.RunsAgain);
        victims.ForEach(victim => victim.Wait.End(victim.Deadlock, victim.RunsAgain));
        return victims.Count > 0;
    }

    /// <summary>
    /// Finds a deadlock, or returns null if there is none. Modifies <paramref name="waits"/>:
    /// repeatedly removes every invocation that is not blocked by any invocation in the list.
    /// </summary>
    private static Victim? FindCycle(List<BlockedInvocation> waits, bool includesSuspects)
    {
        var blocked = new BlockedSet(waits.Select(wait => wait.Waiter))
        {
            IncludesSuspects = includesSuspects,
        };
        var isLess = true;
        while (isLess)
        {
            isLess = false;
            foreach (var wait in waits.ToArray())
            {
                if (wait.FindBlocker(blocked) is null)
                {
                    blocked.Remove(wait);
                    isLess |= waits.Remove(wait);
                }
            }
        }

        return waits.Count == 0 ? null : TraceCycle(waits, blocked);
    }

    /// <summary>
    /// Finds a cycle by following each waiting invocation to its blocker. Returns null if a lock on
    /// that path has been released in the meantime.
    /// </summary>
    private static Victim? TraceCycle(List<BlockedInvocation> waits, BlockedSet blocked)
    {
        var path = new List<(BlockedInvocation Wait, Invocation Blocker)>();
        var next = waits[0];
        int first;
        while ((first = path.FindIndex(step => step.Wait == next)) < 0)
        {
            if (next.FindBlocker(blocked) is not { } blocker)
            {
                return null;
            }

            path.Add((next, blocker));
            next = waits.Find(wait => wait.Waiter.IsCalledBy(blocker))!;
        }

        var circle = path[first..];
        var text = new List<string>();
        for (var step = 0; step < circle.Count; step++)
        {
            text.Add(circle[step].Wait.Describe());
            var waiter = circle[(step + 1) % circle.Count].Wait.Waiter;
            if (circle[step].Blocker != waiter)
            {
                text.Add($"'{circle[step].Blocker.Address}' waits for '{waiter.Address}'");
            }
        }

        var deadlock = $"Deadlock: {string.Join("; ", text)}.";
        if (FindInDatabaseCycle(circle) is ({ } chosen, var runsAgain))
        {
            return new(chosen, deadlock, runsAgain);
        }

        // End the most recent wait in the cycle, because its invocation has probably done the least
        // work.
        return new(
            waits.FindLast(wait => circle.Exists(step => step.Wait == wait))!,
            deadlock,
            false
        );
    }

    /// <summary>Selects the wait to end. Null if the database is not involved.</summary>
    /// <remarks>
    /// Another run helps only if it releases what the cycle needs. It keeps its slot, and its callers keep
    /// everything. The holder of rows is preferred, because other waiters would repeat the cycle with it.
    /// </remarks>
    private static (BlockedInvocation? Wait, bool RunsAgain) FindInDatabaseCycle(
        List<(BlockedInvocation Wait, Invocation Blocker)> circle
    ) =>
        (
            from step in circle.Index()
            let next = circle[(step.Index + 1) % circle.Count].Wait
            let holdsRows = step.Item.Wait.IsForTransaction
            where holdsRows || next.IsForTransaction
            let runsAgain = next is { CanGiveWay: true, Waiter.CanRunAgain: true }
                && next.Waiter == step.Item.Blocker
                && (holdsRows || step.Item.Wait.CanGiveWay)
            orderby runsAgain descending, holdsRows descending
            select (next, runsAgain)
        ).FirstOrDefault();

    private readonly record struct Victim(BlockedInvocation Wait, string Deadlock, bool RunsAgain);
}
