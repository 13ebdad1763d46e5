using Waverless.Concurrency;
using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>
/// The strands that cannot continue, for deadlock detection: each waiting strand and all its
/// direct and indirect callers.
/// </summary>
internal sealed class BlockedSet
{
    private readonly Dictionary<IStrand, int> _waits = [];
    private readonly Dictionary<Gate, List<IStrand>> _slotHolders = [];

    public BlockedSet(IEnumerable<IStrand> waiters)
    {
        foreach (var waiter in waiters)
        {
            Add(waiter);
        }
    }

    /// <summary>Whether a wait also reports blockers that it cannot prove.</summary>
    public bool IncludesSuspects { get; init; }

    /// <summary>The blocked strands that hold named limits.</summary>
    public HashSet<IStrand> PermitHolders { get; } = [];

    public bool Contains(IStrand strand) => _waits.ContainsKey(strand);

    /// <summary>
    /// Returns the blocked strands that hold a slot in the given concurrency limiter.
    /// </summary>
    public IReadOnlyList<IStrand> HoldersOf(Gate gate) =>
        _slotHolders.TryGetValue(gate, out var places) ? places : [];

    /// <summary>Removes a waiting strand that is not part of a deadlock.</summary>
    public void Remove(IStrand waiter)
    {
        for (var blocked = waiter; blocked is not null; blocked = blocked.Outer)
        {
            if (--_waits[blocked] > 0)
            {
                continue;
            }

            _waits.Remove(blocked);
            PermitHolders.Remove(blocked);
            if (blocked is Invocation { Gate: { } gate })
            {
                _slotHolders[gate].Remove(blocked);
            }
        }
    }

    private void Add(IStrand waiter)
    {
        for (var blocked = waiter; blocked is not null; blocked = blocked.Outer)
        {
            _waits[blocked] = _waits.GetValueOrDefault(blocked) + 1;
            if (blocked.Permit is not null)
            {
                PermitHolders.Add(blocked);
            }

            if (_waits[blocked] > 1 || blocked is not Invocation { Gate: { } gate })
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
