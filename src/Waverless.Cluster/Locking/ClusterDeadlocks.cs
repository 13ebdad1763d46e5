using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Peers;
using Waverless.Invocations;
using Waverless.Locks;

namespace Waverless.Cluster.Locking;

/// <summary>
/// Detects deadlocks between functions on different nodes. While a function is waiting for a lock,
/// its node collects the lock waits of all nodes. Every node chooses the same deadlock victim.
/// </summary>
/// <remarks>
/// Nodes reply at different times, so a single check can find a false deadlock. A deadlock is
/// reported only if the same waits appear in two consecutive checks.
/// </remarks>
internal sealed class ClusterDeadlocks(
    PeerClient peers,
    Func<ClusterSnapshot> view,
    NodeId self,
    ulong bootId,
    CancellationToken stopping
)
{
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);

    private HashSet<(ulong BootId, ulong Number)> _previousWaits = [];

    /// <summary>
    /// Returns the invocations of this node that must stop waiting for a lock to resolve a deadlock.
    /// Each invocation is returned with a description of its deadlock.
    /// </summary>
    /// <param name="readOwn">
    /// Returns the functions that wait for locks in the partitions that this node owns.
    /// </param>
    public async Task<List<(InvocationRef Waiter, string Deadlock)>> FindAsync(
        Func<List<LockWait>> readOwn
    )
    {
        var others = view()
            .Nodes.Where(node => node.Id != self)
            .Select(node => GetWaitsAsync(node.Id));
        var replies = await Task.WhenAll(others.ToList());

        // All nodes sort the lock waits in the same order, so that they choose the same deadlock victims.
        var waits = replies
            .SelectMany(reply => reply)
            .Concat(readOwn())
            .OrderBy(wait => wait.Id)
            .ToList();
        var known = _previousWaits;
        _previousWaits = [.. waits.Select(wait => wait.Id)];
        waits = LockWait.ResolveAliases(waits.FindAll(wait => known.Contains(wait.Id)));

        var found = new List<(InvocationRef, string)>();
        while (LockWait.FindCycle(waits) is { } circle)
        {
            // A function without a caller runs again if its wait in the database is ended.
            var victim = circle.MaxBy(wait => (wait is { Key: "", Chain.Count: 1 }, wait.Id))!;
            waits.Remove(victim);
            if (victim.Waiter.BootId == bootId)
            {
                found.Add((victim.Waiter, LockWait.Describe(circle)));
            }
        }

        return found;
    }

    private async Task<List<LockWait>> GetWaitsAsync(NodeId node)
    {
        var response = await peers.RequestAsync(
            node,
            ClusterMessages.LockWaits,
            new LockWaitsRequest(),
            LockWaitsReply.Parser,
            ResponseTimeout,
            stopping
        );

        // Nodes of earlier versions reject the request, so deadlock detection ignores their locks.
        return response.Reply is { } reply ? [.. LockWaitCodec.Decode(reply)] : [];
    }
}
