using Waverless.Invocations;

namespace Waverless.Storage.Postgres.Sql;

/// <summary>
/// Decides which run gets the next connection. The more connections a key or an app holds, the more must stay
/// free when it takes another, so its queue cannot make others wait. Thread-safe.
/// </summary>
/// <param name="size">Number of connections.</param>
/// <param name="canOverdraw">Whether a run for which others wait can exceed the size.</param>
internal sealed class ConnectionShares(int size, bool canOverdraw)
{
    private readonly Lock _gate = new();
    private readonly HashSet<ConnectionSlot> _held = [];
    private readonly Dictionary<ShareKey, int> _counts = [];
    private readonly Dictionary<ShareKey, LinkedList<ConnectionSlot>> _waiting = [];
    private readonly Stack<int> _freeNumbers = [];
    private int _lastNumber;

    public int Size { get; private set; } = size;

    public int HeldCount => _held.Count;

    /// <summary>The connections that are kept for keys that hold few.</summary>
    private int Reserve => Math.Max(Size / 5, Math.Min(2, Size / 3));

    public void Resize(int next)
    {
        lock (_gate)
        {
            Size = next;
            Admit();
        }
    }

    /// <summary>Grants or queues a slot. The caller must release it in both cases.</summary>
    public void Request(ConnectionSlot slot)
    {
        lock (_gate)
        {
            if (CanTake(slot.Key))
            {
                Grant(slot);
                return;
            }

            if (!_waiting.TryGetValue(slot.Key, out var queue))
            {
                _waiting[slot.Key] = queue = [];
            }

            slot.Node = slot.Run?.Attempt.Rerun is null
                ? queue.AddLast(slot)
                : queue.AddFirst(slot);
        }
    }

    public void Release(ConnectionSlot slot)
    {
        lock (_gate)
        {
            slot.HasEnded = true;
            Dequeue(slot);
            if (_held.Remove(slot))
            {
                if (!slot.IsLost)
                {
                    _freeNumbers.Push(slot.Number);
                }

                Count(slot.Key, -1);
                Admit();
            }
        }
    }

    public (List<ConnectionSlot> Held, List<ConnectionSlot> Waiting) Read()
    {
        lock (_gate)
        {
            return ([.. _held], [.. _waiting.Values.SelectMany(queue => queue)]);
        }
    }

    /// <summary>Returns a blocked holder, if a key would still wait after all others have ended.</summary>
    public IStrand? FindBlocker(ShareKey key, Func<IStrand, bool> isBlocked)
    {
        lock (_gate)
        {
            var stuck = _held.Where(slot => slot.Holder is { } call && isBlocked(call)).ToList();
            return CanTake(
                key,
                stuck.Count,
                stuck.Count(slot => slot.Key.OfApp == key.OfApp),
                stuck.Count(slot => slot.Key == key)
            )
                ? null
                : stuck.MaxBy(slot => slot.Key.App == key.App)?.Holder;
        }
    }

    private int CountOf(ShareKey key) => _counts.GetValueOrDefault(key);

    private bool CanTake(ShareKey key) =>
        CanTake(key, _held.Count, CountOf(key.OfApp), CountOf(key));

    private bool CanTake(ShareKey key, int all, int ofApp, int ofKey)
    {
        if (key.IsSandboxed && ofApp >= Math.Max(1, (Size - Reserve) / 4))
        {
            return false;
        }

        var kept = Math.Max(Math.Min(2 * ofKey, Reserve), Math.Min(ofApp, (Reserve + 2) / 4));
        return Size - all > kept || (canOverdraw && key.Level > 0 && ofApp == 0);
    }

    private void Admit()
    {
        while (
            _waiting.Count > 0
            && _waiting
                .Values.Select(queue => queue.First!.Value)
                .Where(slot => CanTake(slot.Key))
                .MinBy(slot => (CountOf(slot.Key.OfApp), CountOf(slot.Key), slot.RequestedAt))
                is { } next
        )
        {
            Dequeue(next);
            Grant(next);
        }
    }

    private void Dequeue(ConnectionSlot slot)
    {
        if (slot.Node?.List is { } queue)
        {
            queue.Remove(slot.Node);
            if (queue.Count == 0)
            {
                _waiting.Remove(slot.Key);
            }
        }
    }

    private void Grant(ConnectionSlot slot)
    {
        slot.Number = _freeNumbers.TryPop(out var free) ? free : ++_lastNumber;
        _held.Add(slot);
        Count(slot.Key, 1);
        slot.TrySetResult();
    }

    private void Count(ShareKey key, int change)
    {
        foreach (var one in (ReadOnlySpan<ShareKey>)[key, key.OfApp])
        {
            if ((_counts[one] = CountOf(one) + change) == 0)
            {
                _counts.Remove(one);
            }
        }
    }
}

/// <summary>The runs that share their part of the connections.</summary>
/// <param name="App">Name of the app.</param>
/// <param name="Name">The fairness key, or else the function. Null for the whole app.</param>
/// <param name="Level">Runs of lower levels can hold connections while they wait for this level.</param>
/// <param name="IsSandboxed">Whether the app is a script.</param>
internal readonly record struct ShareKey(
    string App,
    string? Name,
    int Level = 0,
    bool IsSandboxed = false
)
{
    public ShareKey OfApp => this with { Name = null };

    public static ShareKey Of(Invocation call, InvocationRun? run)
    {
        var isAwaited =
            run
            is { Locks.IsEmpty: false }
                or { Holds.Holds.Count: > 0 }
                or { Attempt.Rerun.CommitRight.IsHeld: true };
        return new(
            call.Address.App,
            call.FairnessKey ?? call.Address.Function,
            (2 * call.CallDepth) + (isAwaited ? 1 : 0),
            call.App is { Loaded.Traits.IsSandboxed: true }
        );
    }
}
