using Waverless.Apps;
using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Transactions;

/// <summary>
/// The holds of one run on hot keys. The lock of <see cref="KeyQueues"/> protects the properties that
/// change.
/// </summary>
internal sealed class RunHolds(
    KeyQueues queues,
    DeadlockDetector deadlocks,
    DeployedFunction function,
    IStrand strand,
    TimeProvider time,
    CancellationToken cancellation
)
{
    public IStrand Strand => strand;

    public Invocation Call => strand.Call;

    public string Function => Call.Address.Function;

    public int Depth => Call.CallDepth;

    public bool HasExternalTransaction => function.HasExternalTransaction;

    /// <summary>All holds that the run has requested, including those that have ended.</summary>
    public List<KeyHold> Holds { get; } = [];

    /// <summary>The key for which the run is waiting. Null if there is none.</summary>
    public HotKey? Awaited => Holds is [.., { Node: not null } last] ? last.Key : null;

    /// <summary>Whether another run waits for one of the holds. Can be outdated.</summary>
    public bool HasSuccessor =>
        Holds.Exists(static hold => hold is { IsHeld: true, Key.Waiters.Count: > 0 });

    /// <summary>Number of calls to other functions that are in progress.</summary>
    public int Calls { get; set; }

    /// <summary>Whether the run has released or lost its holds.</summary>
    public bool HasYielded { get; set; }

    /// <summary>Whether the run must run again instead of reading, to resolve a deadlock.</summary>
    public bool MustGiveWay { get; private set; }

    /// <summary>Timestamp at which the last request for a hold ended.</summary>
    public long ResumedAt { get; set; }

    /// <summary>Total time for which the run has waited.</summary>
    public TimeSpan Waited { get; private set; }

    /// <summary>The key whose hold did not come in time. Null if there is none.</summary>
    public HotKey? Missed { get; private set; }

    /// <summary>Returns whether this run is another run, or can be its caller through any node.</summary>
    /// <remarks>
    /// The calls of a nested run are left to the detector. They are not recorded, so a callee that keeps
    /// causing a conflict would otherwise be repeated without a pause.
    /// </remarks>
    public bool MayWaitFor(RunHolds other) => other == this || (Calls > 0 && Depth < other.Depth);

    public KeyHold? Find(HotKey key)
    {
        foreach (var hold in Holds)
        {
            if (hold.Key == key)
            {
                return hold;
            }
        }

        return null;
    }

    /// <summary>Waits until the run may read a key. Returns whether the run has queued for it.</summary>
    public async ValueTask<bool> EnterReadAsync(HotKey key, CancellationToken ct)
    {
        var hasQueued = false;
        while (Missed is null && !MustGiveWay && queues.RequestRead(this, key) is { } hold)
        {
            await using var cancelling = ct.UnsafeRegister(
                static holds => ((RunHolds)holds!).Release(),
                this
            );
            await WaitAsync(hold);
            ct.ThrowIfCancellationRequested();
            hasQueued = true;
        }

        return hasQueued;
    }

    /// <summary>Waits until the run may commit a write to a key.</summary>
    public ValueTask EnterWriteAsync(HotKey key) =>
        Missed is null && queues.RequestWrite(this, key) is { } hold ? WaitAsync(hold) : default;

    /// <summary>
    /// Returns whether the run was cancelled, or is so close to its deadline that it would waste its hold.
    /// </summary>
    public bool MustStopWaiting(KeyHold hold)
    {
        var total = time.GetElapsedTime(Call.StartTimestamp, Call.Deadline.Timestamp);
        var needed = hold.Mode == HoldMode.Write ? TimeSpan.Zero : hold.Key.RunTime + (total / 10);
        var left = Call.Deadline.Remaining(time);
        return cancellation.IsCancellationRequested
            || left == TimeSpan.Zero
            || (left <= needed && left <= total / 2);
    }

    /// <inheritdoc cref="KeyQueues.CountCall"/>
    public void CountCall(int change) => queues.CountCall(this, change);

    /// <inheritdoc cref="KeyQueues.Release"/>
    public void Release() => queues.Release(this);

    private async ValueTask WaitAsync(KeyHold hold)
    {
        var began = time.GetTimestamp();
        var blocked = hold.Task.IsCompleted ? null : new BlockedByKey(hold, queues);
        deadlocks.Begin(blocked);
        await hold.Task;
        deadlocks.End(blocked, hold.IsHeld);
        Waited += time.GetElapsedTime(began);
        MustGiveWay |= blocked is { RunsAgain: true };
        if (blocked is { EndedBy: Remedy.ClaimFirst })
        {
            var claims = Call.FirstClaims ??= new();
            claims.Holds = [.. Holds.Select(one => (one.Key.Scope.From, one.Key.Scope.To))];
            claims.PrecedeStart = true;
        }

        if (hold.HasExpired)
        {
            Missed = hold.Key;
            Call.CanRunAgain = false;
        }
    }
}
