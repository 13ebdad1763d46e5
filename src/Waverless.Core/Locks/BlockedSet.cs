using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>
/// The invocations that cannot continue, for deadlock detection: each waiting invocation and all its
/// direct and indirect callers.
/// </summary>
internal sealed class BlockedSet
{
    private readonly Dictionary<Invocation, int> _waits = [];
    private readonly Dictionary<Gate, List<Invocation>> _slotHolders = [];

    public BlockedSet(IEnumerable<Invocation> waiters)
    {
        foreach (var waiter in waiters)
        {
            Add(waiter);
        }
    }

    /// <summary>Whether a wait also reports blockers that it cannot prove.</summary>
    public bool IncludesSuspects { get; init; }

    /// <summary>The blocked invocations that hold named limits.</summary>
    public HashSet<Invocation> PermitHolders { get; } = [];

    public bool Contains(Invocation invocation) => _waits.ContainsKey(invocation);

    /// <summary>
    /// Returns the blocked invocations that hold a slot in the given concurrency limiter.
    /// </summary>
    public IReadOnlyList<Invocation> HoldersOf(Gate gate) =>
        _slotHolders.TryGetValue(gate, out var places) ? places : [];

    /// <summary>Removes a waiting invocation that is not part of a deadlock.</summary>
    public void Remove(BlockedInvocation wait)
    {
        for (var blocked = wait.Waiter; blocked is not null; blocked = blocked.Parent)
        {
            if (--_waits[blocked] > 0)
            {
                continue;
            }

            _waits.Remove(blocked);
            PermitHolders.Remove(blocked);
            if (blocked.Gate is { } gate)
            {
                _slotHolders[gate].Remove(blocked);
            }
        }
    }

    private void Add(Invocation waiter)
    {
        for (var blocked = waiter; blocked is not null; blocked = blocked.Parent)
        {
            _waits[blocked] = _waits.GetValueOrDefault(blocked) + 1;
            if (blocked.Permit is not null)
            {
                PermitHolders.Add(blocked);
            }

            if (_waits[blocked] > 1 || blocked.Gate is not { } gate)
            {
                continue;
            }

            if (!_slotHolders.TryGetValue(gate, out var places))
            {
                _slotHolders[gate] = places = [];
            }

            places.Add(blocked);
        }
    }
}
