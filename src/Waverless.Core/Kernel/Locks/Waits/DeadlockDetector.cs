using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>
/// Collects all waits of this node, and ends those that their <see cref="WaitGraph"/> selects.
/// Thread-safe.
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
    private readonly LinkedList<BlockedInvocation> _revocable = new();
    private FunctionAddress[] _stalled = [];
    private bool _isRunning;

    /// <summary>Returns a <see cref="LockWait.Alias"/> for each holder of external locks.</summary>
    public Func<IEnumerable<LockWait>>? ReadAliases { get; set; }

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

        var waiter = wait.IsRevocable ? null : wait.Waiter;
        for (; waiter is not null; waiter = waiter.Parent)
        {
            waiter.WaitReason = wait;
        }

        lock (_lock)
        {
            wait.Node = (wait.IsRevocable ? _revocable : _waits).AddLast(wait);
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
                node.List!.Remove(node);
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

    public List<LockWait> PublishedWaits()
    {
        lock (_lock)
        {
            return
            [
                .. _waits.Select(wait => wait.Published).OfType<LockWait>(),
                .. ReadAliases?.Invoke() ?? [],
            ];
        }
    }

    /// <summary>
    /// Resolves the deadlocks in which a function can run again. This needs no second
    /// check, because a mistake costs only that run. Returns whether there were any.
    /// </summary>
    public bool ResolveByReruns() => Resolve(isEarly: true);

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
                wait = _waits.FirstOrDefault(wait => wait.Strand.Id == waiter.Id);
            }

            var runsAgain = wait is { Published: not null, Waiter.CallDepth: 0 };
            wait?.End(deadlock, runsAgain ? Remedy.RunAgain : Remedy.Fail);
        }
    }

    /// <summary>
    /// Checks for deadlocks once. Returns false if no invocation is waiting.
    /// </summary>
    private bool Check()
    {
        Resolve(isEarly: false);
        lock (_lock)
        {
            foreach (var wait in _waits)
            {
                wait.Checks++;
            }

            ReportStalls();
            return _isRunning = _waits.Count + _revocable.Count > 0;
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
            // Other waits are usually a result of those for external locks.
            var cause = waits.MaxBy(wait => wait.Published is not null)!;
            health.Fail(
                WorkKind.Progress,
                waits.Key,
                $"{cause.Describe()}. Waiting runs: {waits.Count()}"
            );
        }

        _stalled = [.. stalled.Select(waits => waits.Key)];
    }

    private bool Resolve(bool isEarly)
    {
        List<Victim> victims;
        lock (_lock)
        {
            // Only firm waits can prove a deadlock that fails a function, so they are examined alone first.
            var firm = Oldest(_waits.Where(wait => isEarly || wait.Checks > 0));
            victims = new WaitGraph(firm, includesSuspects: isEarly).BreakCycles();
            var rest = firm.Except(victims.ConvertAll(victim => victim.Wait));
            victims.RemoveAll(victim => isEarly && victim.Remedy == Remedy.Fail);
            if (_revocable.Count > 0)
            {
                var all = new WaitGraph(rest.Concat(Oldest(_revocable)), includesSuspects: isEarly);
                victims.AddRange(all.BreakCycles().Where(victim => victim.Remedy != Remedy.Fail));
            }
        }

        victims.ForEach(victim => victim.Wait.End(victim.Deadlock, victim.Remedy));
        return victims.Count > 0;
    }

    private static List<BlockedInvocation> Oldest(IEnumerable<BlockedInvocation> waits) =>
        [.. waits.Where(wait => wait is { IsGranted: false, Deadlock: null }).Take(ComparedMax)];
}
