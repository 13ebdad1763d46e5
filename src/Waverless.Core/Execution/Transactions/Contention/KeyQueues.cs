using Waverless.Invocations;

namespace Waverless.Transactions;

/// <summary>Grants the turns of hot keys in order, and breaks deadlocks. Thread-safe.</summary>
/// <remarks>
/// Turns only prevent conflicts. The conditions of a commit still decide whether it takes effect, so a
/// turn can be revoked at any time.
/// </remarks>
internal sealed class KeyQueues(Lock gate, TimeProvider clock)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Time for which a run can delay others, in addition to twice the usual run time.</summary>
    private static readonly TimeSpan TurnTimeout = TimeSpan.FromSeconds(1);

    // The keys that have had waiters since the last check. One timer checks all waits, because most waits
    // are shorter than the creation of their own timer would justify.
    private readonly SortedDictionary<long, HotKey> _awaited = [];
    private ITimer? _timer;

    /// <summary>
    /// Requests the next turn that a run needs before it reads a key: that of a predecessor or of the key
    /// itself. Returns null if the run needs no further turn.
    /// </summary>
    public KeyTurn? RequestRead(RunTurns run, HotKey key)
    {
        lock (gate)
        {
            var own = run.Find(key);
            own?.Successor = null;
            if (run.HasYielded || IsExempt(run, key) || key.ModeOf(run.Function) is not { } mode)
            {
                return null;
            }

            var (first, successor) = (key, default(HotKey));
            while (first.Predecessor is { } earlier && run.Find(earlier) is null)
            {
                (first, successor) = (earlier, first);
            }

            if (successor is null)
            {
                return own is null ? Request(new KeyTurn(run, key, mode)) : null;
            }

            if (own is not null)
            {
                // The key got its predecessor while the run was waiting.
                Leave(own);
                run.Turns.Remove(own);
            }

            var before = first.ModeOf(run.Function) ?? mode;
            return Request(new KeyTurn(run, first, before) { Successor = successor });
        }
    }

    /// <summary>Requests a turn for a commit that writes a key. Null if the run needs none.</summary>
    public KeyTurn? RequestWrite(RunTurns run, HotKey key)
    {
        lock (gate)
        {
            // After a read without the turn, waiting would keep rows locked for a commit that then fails.
            var isLate = run.UsesDatabase && key.ModeOf(run.Function) == TurnMode.Update;
            return isLate || IsExempt(run, key) || run.Find(key) is not null
                ? null
                : Request(new KeyTurn(run, key, TurnMode.Write));
        }
    }

    /// <summary>Records which turns a run has needed, so that functions do not queue needlessly.</summary>
    public void RecordUses(RunTurns run, Func<KeyTurn, bool> wasNeeded)
    {
        lock (gate)
        {
            foreach (var turn in run.Turns.FindAll(static turn => turn.IsHeld))
            {
                if (turn.Successor is { } successor)
                {
                    successor.Predecessor = null;
                }
                else if (turn.Key.RecordUse(run.Function, wasNeeded(turn)))
                {
                    Dismiss(
                        turn.Key,
                        other => other.Mode != TurnMode.Write && other.Run.Function == run.Function
                    );
                }
            }
        }
    }

    /// <summary>Counts the start (1) or the end (-1) of a call to another function.</summary>
    public void CountCall(RunTurns run, int change)
    {
        lock (gate)
        {
            run.Calls += change;
            if (run.Turns.Exists(static turn => turn.Key.HasStalled))
            {
                Release(run);
            }
        }
    }

    /// <summary>Releases all turns of a run. Its later reads take no turns.</summary>
    public void Release(RunTurns run)
    {
        lock (gate)
        {
            run.HasYielded = true;
            foreach (var turn in run.Turns)
            {
                Leave(turn);
            }
        }
    }

    /// <summary>Returns the invocations that wait for a holder which may be blocked.</summary>
    /// <param name="blocked">Invocations that wait for rows.</param>
    public List<Invocation> FindWaiters(List<Invocation> blocked)
    {
        lock (gate)
        {
            return [.. WaitsBehind(blocked).Select(turn => turn.Run.Call)];
        }
    }

    /// <summary>Ends the waits of runs whose rows can block the holder. False if there are none.</summary>
    /// <param name="blocked">Invocations that wait for rows.</param>
    /// <param name="blocking">Invocations for whose rows others wait.</param>
    public bool EndWaitsOfRowHolders(List<Invocation> blocked, List<Invocation> blocking)
    {
        lock (gate)
        {
            var ended = WaitsBehind(blocked)
                .Where(turn => blocking.Exists(turn.Run.Call.IsCalledBy))
                .ToList();
            foreach (var turn in ended)
            {
                // Other runs continue without the turn, which can give the holder a conflict.
                turn.Run.MustGiveWay =
                    turn.Run.Call.CanRunAgain && blocking.Contains(turn.Run.Call);
                Leave(turn);
            }

            return ended.Count > 0;
        }
    }

    private IEnumerable<KeyTurn> WaitsBehind(List<Invocation> blocked) =>
        _awaited
            .Values.Where(key =>
                key.Holders.Exists(holder =>
                    holder.Run.Awaited is not null
                    || blocked.Exists(one => one.IsCalledBy(holder.Run.Call))
                )
            )
            .SelectMany(key => key.Waiters);

    // A run gives up its own turns before it waits for a lock, but not those of its callers.
    private static bool WaitsForLock(KeyTurn turn) =>
        turn.Run is { Calls: > 0, Call.WaitReason: BlockedByLock { Node: not null } };

    // A waiting run keeps its row locks and its connection, which the holder may need.
    private static bool IsExempt(RunTurns run, HotKey key) => key.HasStalled && run.UsesDatabase;

    private KeyTurn? Request(KeyTurn turn)
    {
        var (run, key) = (turn.Run, turn.Key);
        if (key.Waiters.Count == 0 && key.CanGrant(turn.Mode))
        {
            run.Turns.Add(turn);
            Grant(turn);
            return turn;
        }

        key.ContendedAt = clock.GetTimestamp();
        while ((run.Turns.Count > 0 || run.Depth > 0) && FindCycle(run, key, []) is { } closing)
        {
            Release(closing.Run);
            if (closing.Run == run)
            {
                var (first, second) =
                    key.Number < closing.Key.Number ? (key, closing.Key) : (closing.Key, key);
                second.Predecessor = first;
                if (turn.Mode != TurnMode.Write)
                {
                    return null;
                }
            }
        }

        run.Turns.Add(turn);
        turn.Node = key.Waiters.AddLast(turn);
        _awaited[key.Number] = key;
        _timer ??= clock.CreateTimer(_ => CheckWaits(), null, CheckInterval, CheckInterval);
        Admit(key);
        return turn;
    }

    /// <summary>
    /// Follows the waits from the holders of a key. Returns a turn that is held by the run itself or by a
    /// possible caller of the run. Null if the run can wait for the key.
    /// </summary>
    private static KeyTurn? FindCycle(RunTurns run, HotKey key, HashSet<HotKey> visited)
    {
        foreach (var holder in visited.Add(key) ? key.Holders : [])
        {
            if (holder.Run == run || (holder.Run.Calls > 0 && holder.Run.Depth < run.Depth))
            {
                return holder;
            }

            if (holder.Run.Awaited is { } next && FindCycle(run, next, visited) is { } closing)
            {
                return closing;
            }
        }

        return null;
    }

    private void Grant(KeyTurn turn)
    {
        turn.IsHeld = true;
        turn.Run.ResumedAt = clock.GetTimestamp();
        turn.Key.Holders.Add(turn);
        turn.TrySetResult();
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

    private void Leave(KeyTurn turn)
    {
        if (turn.Node is { } node)
        {
            turn.Key.Waiters.Remove(node);
            turn.Node = null;
            turn.Run.ResumedAt = clock.GetTimestamp();
            turn.TrySetResult();
        }
        else if (turn.IsHeld)
        {
            turn.IsHeld = false;
            turn.Key.Holders.Remove(turn);
        }

        Admit(turn.Key);
    }

    /// <summary>Ends the matching waits without granting their turns.</summary>
    private void Dismiss(HotKey key, Func<KeyTurn, bool> matches) =>
        key.Waiters.Where(matches).ToList().ForEach(Leave);

    private void CheckWaits()
    {
        lock (gate)
        {
            foreach (var key in _awaited.Values.ToList())
            {
                Dismiss(key, turn => turn.HasExpired = turn.Run.MustStopWaiting(turn));
                if (key.Waiters.Count == 0)
                {
                    _awaited.Remove(key.Number);
                    continue;
                }

                while (
                    key.Holders.Find(turn => WaitsForLock(turn) || DelaysRequest(turn)) is { } slow
                )
                {
                    Release(slow.Run);
                }

                foreach (var overdue in key.Holders.FindAll(IsOverdue))
                {
                    key.HasStalled = true;
                    Dismiss(key, turn => IsExempt(turn.Run, key));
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
    private bool DelaysRequest(KeyTurn turn) =>
        turn is { Run: { YieldsIfLong: true } run, Mode: not TurnMode.Write }
        && (
            turn.Key.IsLong(run.Function)
            || (
                run.Awaited is null
                && clock.GetElapsedTime(run.ResumedAt) >= TransactionLimits.LongRun
            )
        )
        && turn.Key.Waiters.Any(other =>
            other.Run.Call.Event is null
            && (run.Call.Event is not null || other.Run.Function != run.Function)
        );

    private bool IsOverdue(KeyTurn turn) =>
        turn.Run.Awaited is null
        && clock.GetElapsedTime(turn.Run.ResumedAt) > TurnTimeout + (2 * turn.Key.RunTime);
}
