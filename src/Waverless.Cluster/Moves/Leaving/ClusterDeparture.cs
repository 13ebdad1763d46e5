using Waverless.Cluster.Membership;
using Waverless.Cluster.Placement;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Entry = Waverless.Cluster.Messages.Wire.MemberEntry;
using State = Waverless.Cluster.Messages.Wire.MemberEntry.Types.State;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Takes nodes out of service. A leaving node gets no new invocations, and its partitions move to
/// other nodes. Any node can start a departure. The progress is stored in the cluster's metadata,
/// so a departure survives node failures. Thread-safe.
/// </summary>
internal sealed class ClusterDeparture(
    MapStore store,
    PartitionOwners owners,
    IMembership members,
    TimeProvider time
)
{
    /// <summary>
    /// Takes a node out of service. Completes when the node has no partitions and no running
    /// invocations. Completes immediately if the node has already left.
    /// </summary>
    /// <param name="node">The node. It must be running, because its data has to move.</param>
    /// <param name="ct">Stops the wait. The node continues to leave.</param>
    /// <exception cref="LeaveException">The node cannot leave, or was started again.</exception>
    public async Task LeaveAsync(NodeId node, CancellationToken ct)
    {
        await BeginAsync(node, ct);
        await new Poll(time, MoveLimits.LeaveCheckInterval).UntilAsync(HasLeftAsync, ct);

        async ValueTask<bool> HasLeftAsync()
        {
            var state = await StateOfAsync(node, ct);
            if (state == State.Left)
            {
                return true;
            }

            if (state == State.InService)
            {
                throw new LeaveException(
                    LeaveError.Restarted,
                    $"Node {node} was restarted while leaving and is back in service."
                );
            }

            if (owners.Map.ShardCountOf(node) == 0 && !IsPresent(node))
            {
                // The leaving node is down and cannot mark itself as left, so this node does that.
                await TryChangeAsync(node, State.Leaving, State.Left, ct);
            }

            return false;
        }
    }

    /// <summary>
    /// Records that a node has left the cluster. The leaving node calls this method when it has no
    /// partitions and is idle.
    /// </summary>
    /// <returns>False if the attempt must be repeated.</returns>
    public async Task<bool> TryEndAsync(NodeId node, CancellationToken ct)
    {
        try
        {
            return await TryChangeAsync(node, State.Leaving, State.Left, ct);
        }
        catch (LeaveException)
        {
            return false;
        }
    }

    /// <summary>Marks a node as leaving. Its partitions then move to other nodes.</summary>
    /// <exception cref="LeaveException">The node cannot leave.</exception>
    private async Task BeginAsync(NodeId node, CancellationToken ct)
    {
        if (node == owners.Coordinator)
        {
            throw new LeaveException(
                LeaveError.HoldsMetadata,
                $"Node {node} cannot leave, because it stores the cluster's metadata, which "
                    + "cannot move."
            );
        }

        while (true)
        {
            var state = await StateOfAsync(node, ct);
            if (state != State.InService)
            {
                return;
            }

            if (owners.Map.ShardCountOf(node) > 0 && !IsPresent(node))
            {
                throw new LeaveException(
                    LeaveError.Away,
                    $"Node {node} is down and owns {owners.Map.ShardCountOf(node)} of {Shards.Count} "
                        + "shards. Start the node, and then drain it again."
                );
            }

            if (await TryChangeAsync(node, State.InService, State.Leaving, ct))
            {
                return;
            }
        }
    }

    private bool IsPresent(NodeId node) =>
        members.Current.Members.Any(member => member.Id == node && member.IsPresent);

    private Task<State> StateOfAsync(NodeId node, CancellationToken ct) =>
        WrapErrorsAsync(async () => (await FindAsync(node, ct)).Entry.State);

    /// <summary>
    /// Changes the state of a node. Returns false if a concurrent change of a member record
    /// prevented the update.
    /// </summary>
    private Task<bool> TryChangeAsync(NodeId node, State from, State to, CancellationToken ct) =>
        WrapErrorsAsync(async () =>
        {
            // The last two workers must not leave at the same time. Find another worker that is in
            // service, and commit only if that worker's record is still unchanged.
            (NodeId, ulong)? other = to == State.Leaving ? await FindOtherAsync(node, ct) : null;
            var (entry, number) = await FindAsync(node, ct);
            if (entry.State != from)
            {
                return entry.State == to;
            }

            entry.State = to;
            return await store.PutMemberAsync(entry, number, ct, other);
        });

    private async Task<(Entry Entry, ulong Number)> FindAsync(NodeId node, CancellationToken ct)
    {
        if (await store.FindMemberAsync(node, ct) is { } found)
        {
            return found;
        }

        var known = (await store.MembersAsync(ct)).Select(entry => entry.Node).Order().ToList();
        throw known.Count == 0
            ? new LeaveException(
                LeaveError.Unavailable,
                "The cluster has no nodes in service yet. Wait until its nodes have started."
            )
            : new LeaveException(
                LeaveError.UnknownNode,
                $"The cluster has no node {node}; expected one of: {string.Join(", ", known)}."
            );
    }

    /// <summary>
    /// Returns a worker in service other than <paramref name="node"/>, and the revision of that
    /// worker's member record.
    /// </summary>
    private async Task<(NodeId, ulong)> FindOtherAsync(NodeId node, CancellationToken ct)
    {
        var others = (await store.MembersAsync(ct))
            .Where(entry => IsWorker(entry) && entry.Node != node.Value)
            .OrderByDescending(entry => IsPresent(new NodeId(entry.Node)));
        foreach (var other in others)
        {
            var id = new NodeId(other.Node);
            if (await store.FindMemberAsync(id, ct) is { } found && IsWorker(found.Entry))
            {
                return (id, found.Number);
            }
        }

        throw new LeaveException(
            LeaveError.LastWorker,
            $"Node {node} is the only worker in service. Add another worker that can take its "
                + "partitions."
        );
    }

    private static bool IsWorker(Entry entry) =>
        entry.State == State.InService && ((NodeRoles)entry.Roles).HasFlag(NodeRoles.Worker);

    private static async Task<T> WrapErrorsAsync<T>(Func<Task<T>> ask)
    {
        try
        {
            return await ask();
        }
        catch (StorageException failure)
        {
            throw new LeaveException(LeaveError.Unavailable, failure.Message);
        }
    }
}
