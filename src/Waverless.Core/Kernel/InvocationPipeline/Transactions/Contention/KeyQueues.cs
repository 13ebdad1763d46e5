using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Transactions;

/// <summary>Grants the holds of hot keys in order. Thread-safe.</summary>
/// <remarks>
/// Holds only prevent conflicts. The conditions of a commit still decide whether it takes effect, so a
/// hold can be revoked at any time.
/// </remarks>
internal sealed class KeyQueues(Lock gate, TimeProvider clock)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Time for which a run can delay others, in addition to twice the usual run time.</summary>
    private static readonly TimeSpan HoldTimeout = TimeSpan.FromSeconds(1);

    // The keys that have had waiters since the last check. One timer checks all waits, because most waits
    // are shorter than the creation of their own timer would justify.
    private readonly SortedDictionary<long, HotKey> _awaited = [];
    private ITimer? _timer;

    /// <summary>
    /// Requests the next hold that a run needs before it reads a key: that of a predecessor or of the key
    /// itself. Returns null if the run needs no further hold.
    /// </summary>
    public KeyHold? RequestRead(RunHolds run, HotKey key)
    {
        lock (gate)
        {
            var own = run.Find(key);
            own?.Successor = null;
            if (run.HasYielded || IsExempt(run, key) || key.ModeOf(run.Function) is not { } mode)
            {
                return null;
            }

            var first = key;
            var successor = default(HotKey);
            while (first.Predecessor is { } earlier && run.Find(earlier) is null)
            {
                successor = first;
                first = earlier;
            }

            if (successor is null)
            {
                return own is null ? Request(new KeyHold(run, key, mode)) : null;
            }

            if (own is not null)
            {
                // The key got its predecessor while the run was waiting.
                Leave(own);
                run.Holds.Remove(own);
            }

            var before = first.ModeOf(run.Function) ?? mode;
            return Request(new KeyHold(run, first, before) { Successor = successor });
        }
    }

    /// <summary>Requests a hold for a commit that writes a key. Null if the run needs none.</summary>
    public KeyHold? RequestWrite(RunHolds run, HotKey key)
    {
        lock (gate)
        {
            // After a read without the hold, waiting would keep rows locked for a commit that then fails.
            var isLate = run.HasExternalTransaction && key.ModeOf(run.Function) == HoldMode.Update;
            return isLate || IsExempt(run, key) || run.Find(key) is not null
                ? null
                : Request(new KeyHold(run, key, HoldMode.Write));
        }
    }

    /// <summary>Records which holds a run has needed, so that functions do not queue needlessly.</summary>
    public void RecordUses(RunHolds run, Func<KeyHold, bool> wasNeeded)
    {
        lock (gate)
        {
            foreach (var hold in run.Holds.FindAll(static hold => hold.IsHeld))
            {
                if (hold.Successor is { } successor)
                {
                    successor.Predecessor = null;
                }
                else if (hold.Key.RecordUse(run.Function, wasNeeded(hold)))
                {
                    Dismiss(
                        hold.Key,
                        other => other.Mode != HoldMode.Write && other.Run.Function == run.Function
                    );
                }
            }
        }
    }

    /// <summary>Counts the start (1) or the end (-1) of a call to another function.</summary>
    public void CountCall(RunHolds run, int change)
    {
        lock (gate)
        {
            run.Calls += change;
            if (run.Holds.Exists(static hold => hold.Key.HasStalled))
            {
                Release(run);
            }
        }
    }

    /// <summary>Releases all holds of a run. Its later reads take no holds.</summary>
    public void Release(RunHolds run)
    {
        lock (gate)
        {
            run.HasYielded = true;
            foreach (var hold in run.Holds)
            {
                Leave(hold);
            }
        }
    }

    /// <summary>Returns a blocked holder of the key that a run waits for. Null if there is none.</summary>
    public IStrand? FindBlocker(KeyHold request, BlockedSet blocked)
    {
        lock (gate)
        {
            return request.Node is null
                ? null
                : request
                    .Key.Holders.Find(holder => blocked.Contains(holder.Run.Strand))
                    ?.Run.Strand;
        }
    }

    /// <summary>Resumes a run without its hold, unless the hold has been granted.</summary>
    public void EndWait(KeyHold request)
    {
        lock (gate)
        {
            if (request.Node is not null)
            {
                Leave(request);
            }
        }
    }

    // A run gives up its own holds before it waits for a lock, but not those of its callers.
    private static bool WaitsForLock(KeyHold hold) =>
        hold.Run is { Calls: > 0, Call.WaitReason: BlockedByLock { Node: not null } };

    // A waiting run keeps its row locks and its connection, which the holder may need.
    private static bool IsExempt(RunHolds run, HotKey key) =>
        key.HasStalled && run.HasExternalTransaction;

    private KeyHold? Request(KeyHold hold)
    {
        var run = hold.Run;
        var key = hold.Key;
        if (key.Waiters.Count == 0 && key.CanGrant(hold.Mode))
        {
            run.Holds.Add(hold);
            Grant(hold);
            return hold;
        }

        key.ContendedAt = clock.GetTimestamp();
        while ((run.Holds.Count > 0 || run.Depth > 0) && FindClosing(hold) is { } closing)
        {
            Release(closing.Run);
            if (closing.Run == run)
            {
                var (first, second) =
                    key.Number < closing.Key.Number ? (key, closing.Key) : (closing.Key, key);
                second.Predecessor = first;
                if (hold.Mode != HoldMode.Write)
                {
                    return null;
                }
            }
        }

        run.Holds.Add(hold);
        hold.Node = key.Waiters.AddLast(hold);
        _awaited[key.Number] = key;
        _timer ??= clock.CreateTimer(_ => CheckWaits(), null, CheckInterval, CheckInterval);
        Admit(key);
        return hold;
    }

    /// <summary>
    /// Returns the hold with which a request would close a cycle of keys. Null if the run can wait.
    /// </summary>
    /// <remarks>Such cycles are too frequent to leave them to the detector's next check.</remarks>
    private static KeyHold? FindClosing(KeyHold request)
    {
        var cycle = Cycles.Find<KeyHold>(
            [request],
            hold =>
            {
                if (hold == request)
                {
                    return request.Key.Holders;
                }

                return hold.Run.MayWaitFor(request.Run)
                    ? [request]
                    : hold.Run.Awaited?.Holders ?? [];
            }
        );
        return cycle?[^1];
    }

    private void Grant(KeyHold hold)
    {
        hold.IsHeld = true;
        hold.Run.ResumedAt = clock.GetTimestamp();
        hold.Key.Holders.Add(hold);
        hold.TrySetResult();
    }

    private void Admit(HotKey key)
    {
        while (key.Waiters.First?.Value is { } next && key.CanGrant(next.Mode))
        {
            key.Waiters.RemoveFirst();
            next.Node = null;
            key.ContendedAt = clock.GetTimestamp();
            Grant(next);
        }
    }

    private void Leave(KeyHold hold)
    {
        if (hold.Node is { } node)
        {
            hold.Key.Waiters.Remove(node);
            hold.Node = null;
            hold.Run.ResumedAt = clock.GetTimestamp();
            hold.TrySetResult();
        }
        else if (hold.IsHeld)
        {
            hold.IsHeld = false;
            hold.Key.Holders.Remove(hold);
        }

        Admit(hold.Key);
    }

    /// <summary>Ends the matching waits without granting their holds.</summary>
    private void Dismiss(HotKey key, Func<KeyHold, bool> matches) =>
        key.Waiters.Where(matches).ToList().ForEach(Leave);

    private void CheckWaits()
    {
        lock (gate)
        {
            foreach (var key in _awaited.Values.ToList())
            {
                Dismiss(key, hold => hold.HasExpired = hold.Run.MustStopWaiting(hold));
                if (key.Waiters.Count == 0)
                {
                    _awaited.Remove(key.Number);
                    continue;
                }

                while (
                    key.Holders.Find(hold => WaitsForLock(hold) || DelaysRequest(hold)) is { } slow
                )
                {
                    Release(slow.Run);
                }

                foreach (var overdue in key.Holders.FindAll(IsOverdue))
                {
                    key.HasStalled = true;
                    Dismiss(key, hold => IsExempt(hold.Run, key));
                    Release(overdue.Run);
                }
            }

            if (_awaited.Count == 0)
            {
                _timer?.Dispose();
                _timer = null;
            }
        }
    }

    // The requests of one slow function keep their queue, because they would only conflict without it.
    private bool DelaysRequest(KeyHold hold) =>
        hold is { Run: { } run, Mode: not HoldMode.Write }
        && (
            hold.Key.IsLong(run.Function)
            || (
                run.Awaited is null
                && clock.GetElapsedTime(run.ResumedAt) >= TransactionLimits.LongRun
            )
        )
        && hold.Key.Waiters.Any(other =>
            other.Run.Call.Event is null
            && (run.Call.Event is not null || other.Run.Function != run.Function)
        );

    private bool IsOverdue(KeyHold hold) =>
        hold.Run.Awaited is null
        && clock.GetElapsedTime(hold.Run.ResumedAt) > HoldTimeout + (2 * hold.Key.RunTime);
}
