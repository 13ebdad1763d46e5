using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>The waits of a node at one moment, each with an edge to a strand that blocks it.</summary>
/// <remarks>
/// A cycle alone proves no deadlock: a call that waits for one of two slots continues when either holder
/// ends. The graph therefore first drops each wait that running strands will end. That unblocks further
/// strands, and is repeated until all remaining waits depend on each other.
/// </remarks>
internal sealed class WaitGraph
{
    private readonly List<BlockedInvocation> _waits;
    private readonly BlockedSet _blocked;
    private readonly Dictionary<BlockedInvocation, IStrand> _blockers = [];

    public WaitGraph(IEnumerable<BlockedInvocation> waits, bool includesSuspects)
    {
        _waits = [.. waits];
        _blocked = new(_waits.Select(wait => wait.Strand)) { IncludesSuspects = includesSuspects };
    }

    /// <summary>Removes waits until no cycle is left, and returns them. Does not end the waits.</summary>
    public List<Victim> BreakCycles()
    {
        List<Victim> victims = [];
        while (FindCycle()?.ChooseVictim() is { } victim)
        {
            victims.Add(victim);
            _waits.Remove(victim.Wait);
            _blocked.Remove(victim.Wait.Strand);
        }

        return victims;
    }

    private WaitCycle? FindCycle()
    {
        int dropped;
        do
        {
            dropped = _waits.RemoveAll(TryUnblock);
        } while (dropped > 0);

        var cycle = Cycles.Find(
            _waits,
            wait => _waits.Where(next => next.Strand.IsWithin(_blockers[wait]))
        );
        return cycle is null
            ? null
            : new(
                [
                    .. cycle.Select(
                        (wait, at) =>
                            new WaitEdge(wait, _blockers[wait], cycle[(at + 1) % cycle.Count])
                    ),
                ],
                _waits.FindLast(cycle.Contains)!
            );
    }

    private bool TryUnblock(BlockedInvocation wait)
    {
        if (wait.FindBlocker(_blocked) is { } blocker)
        {
            _blockers[wait] = blocker;
            return false;
        }

        _blocked.Remove(wait.Strand);
        return true;
    }
}
