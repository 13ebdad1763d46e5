using Waverless.Invocations;

namespace Waverless.Locks;

/// <summary>A deadlock, and the rules that select the wait to end.</summary>
/// <param name="edges">The edges in their order.</param>
/// <param name="newest">The wait that began last.</param>
internal sealed class WaitCycle(WaitEdge[] edges, BlockedInvocation newest)
{
    private readonly bool _isExternal = Array.Exists(edges, edge => edge.Wait.IsExternal);

    /// <summary>Prefers a remedy that costs only another run to one that fails a function.</summary>
    /// <remarks>
    /// Claims come first, because they keep the cycle from recurring. Every other remedy costs the blocker
    /// of its edge a run, possibly again and again. The newest blocker pays, so that the oldest gets through.
    /// </remarks>
    public Victim ChooseVictim()
    {
        var remedies =
            from edge in edges
            let remedy = RemedyOf(edge)
            where remedy != Remedy.Fail
            orderby remedy != Remedy.ClaimFirst, !edge.Blocker.Call.CanRunAgain, edge.Blocker
                .Call
                .Id descending, edge.Blocker.Id descending
            select new Victim(remedy == Remedy.Revoke ? edge.Wait : edge.Next, remedy, Describe());

        // Other waiters would repeat the cycle with the holder of an external resource. Without one, the
        // strand with the newest wait has probably done the least work.
        return remedies.FirstOrDefault()
            ?? new(
                Array.Find(edges, edge => edge.Wait.IsExternal)?.Next ?? newest,
                Remedy.Fail,
                Describe()
            );
    }

    private Remedy RemedyOf(WaitEdge edge) =>
        edge switch
        {
            { Wait.IsRevocable: true } => Remedy.Revoke,
            _ when !_isExternal || !edge.CanBlockerRunAgain => Remedy.Fail,

            // Only a whole invocation can make claims, and only for resources of the node.
            { Wait.IsExternal: true, Next.IsExternal: false, Blocker: Invocation } =>
                Remedy.ClaimFirst,
            { Wait.IsExternal: true } => Remedy.RunAgain,

            // Another run releases its locks, but keeps its slot and its named limits.
            { Wait.CanGiveWay: true, Next: { IsExternal: true } or { IsRevocable: true } } =>
                Remedy.RunAgain,
            _ => Remedy.Fail,
        };

    private string Describe() =>
        $"Deadlock: {string.Join("; ", edges.Select(edge => edge.Describe()))}.";
}

/// <summary>An edge of a cycle.</summary>
/// <param name="Wait">A wait.</param>
/// <param name="Blocker">The strand that holds the awaited resource.</param>
/// <param name="Next">The wait of the blocker, or of a strand within the blocker.</param>
internal sealed record WaitEdge(BlockedInvocation Wait, IStrand Blocker, BlockedInvocation Next)
{
    // If a callee runs again, its callers keep everything.
    public bool CanBlockerRunAgain =>
        Next is { CanGiveWay: true, Waiter.CanRunAgain: true } && Next.Strand == Blocker;

    public string Describe() =>
        Blocker.Call == Next.Waiter
            ? Wait.Describe()
            : $"{Wait.Describe()}; '{Blocker.Call.Address}' waits for '{Next.Waiter.Address}'";
}

/// <summary>The wait that must end to resolve a deadlock.</summary>
internal sealed record Victim(BlockedInvocation Wait, Remedy Remedy, string Deadlock);
