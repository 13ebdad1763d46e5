using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>
/// An invocation that waits for a lock. The invocation and the lock can be on different nodes.
/// </summary>
/// <param name="BootId">Boot id of the node that manages the lock.</param>
/// <param name="Number">Number of the lock request on that node.</param>
/// <param name="Key">Key of the lock. Empty for a lock in the database.</param>
/// <param name="Chain">
/// The waiting invocation, followed by the invocations that wait for it.
/// </param>
/// <param name="Blockers">Invocations that must release the lock first.</param>
internal sealed record LockWait(
    ulong BootId,
    ulong Number,
    string Key,
    IReadOnlyList<InvocationRef> Chain,
    IReadOnlyList<InvocationRef> Blockers
)
{
    public (ulong BootId, ulong Number) Id => (BootId, Number);

    public InvocationRef Waiter => Chain[0];

    private bool IsAlias => this is { Key: "", Chain: [{ Function: "" }], Blockers.Count: 1 };

    /// <summary>Returns an entry that names the strand behind an id that other nodes can observe.</summary>
    public static LockWait Alias(ulong bootId, ulong number, InvocationRef alias, ulong strand) =>
        new(bootId, number, "", [alias], [new(bootId, strand, "")]);

    /// <summary>Returns the waits, with each <see cref="Alias"/> replaced by its strand.</summary>
    public static List<LockWait> ResolveAliases(List<LockWait> entries)
    {
        var strands = entries
            .Where(entry => entry.IsAlias)
            .ToLookup(alias => alias.Waiter, alias => alias.Blockers[0]);
        return
        [
            .. entries
                .Where(entry => !entry.IsAlias)
                .Select(wait =>
                    wait with
                    {
                        Blockers =
                        [
                            .. wait.Blockers.SelectMany(one => strands[one].DefaultIfEmpty(one)),
                        ],
                    }
                ),
        ];
    }

    /// <summary>
    /// Finds a deadlock: a cycle of lock requests that block each other. Returns null if there is none.
    /// </summary>
    public static List<LockWait>? FindCycle(List<LockWait> waits)
    {
        var positions = waits
            .Index()
            .SelectMany(wait => wait.Item.Chain, (wait, strand) => (wait.Index, Strand: strand))
            .ToLookup(link => link.Strand, link => link.Index);
        return Cycles.Find(
            waits,
            wait =>
                wait.Blockers.SelectMany(blocker => positions[blocker])
                    .Order()
                    .Select(at => waits[at])
        );
    }

    /// <summary>Describes a deadlock.</summary>
    public static string Describe(List<LockWait> circle)
    {
        var text = new List<string>();
        foreach (var (index, wait) in circle.Index())
        {
            var next = circle[(index + 1) % circle.Count];
            var blocker = next.Chain.First(wait.Blockers.Contains);
            var what =
                wait.Key.Length == 0 ? "a lock in the database" : $"the lock on '{wait.Key}'";
            text.Add(
                $"'{wait.Waiter.Function}' waits for {what}, which " + $"'{blocker.Function}' holds"
            );
            if (blocker != next.Waiter)
            {
                text.Add($"'{blocker.Function}' waits for '{next.Waiter.Function}'");
            }
        }

        return $"Deadlock: {string.Join("; ", text)}.";
    }
}
