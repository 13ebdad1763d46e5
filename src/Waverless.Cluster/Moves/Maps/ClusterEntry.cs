using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Waverless.Cluster.Messages.Wire;
using Waverless.Kv;
using PlacementMap = Waverless.Cluster.Placement.PlacementMap;

namespace Waverless.Cluster.Moves;

/// <summary>Puts this node into service after checking that its store has not lost data.</summary>
/// <param name="store">The cluster's metadata.</param>
/// <param name="notes">The data that the node stores about itself.</param>
/// <param name="self">This node.</param>
/// <param name="file">
/// The nodes listed in the cluster file. The coordinator adds their records to the metadata.
/// </param>
/// <param name="settings">The host's settings for lost data.</param>
/// <param name="logger">The logger.</param>
internal sealed class ClusterEntry(
    MapStore store,
    NodeStateStore notes,
    ClusterNode self,
    ImmutableArray<ClusterNode> file,
    DataSettings settings,
    ILogger logger
)
{
    private MemberEntry? _entry;

    /// <summary>
    /// The reason why the node was not put into service. Null if the node is in service, or if no
    /// attempt was made yet.
    /// </summary>
    public StoreLoss? Loss { get; private set; }

    public bool IsEntered => _entry is not null;

    /// <summary>
    /// Returns whether this node has lost an earlier store: its current store is unused, but the
    /// metadata shows that the node has registered before.
    /// </summary>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<bool> HasLostStoreAsync(CancellationToken ct) =>
        notes.Store == 0 && await store.GetRegistrationAsync(self.Id, ct) != 0;

    /// <summary>
    /// Marks the store as used by a node of a new cluster. Called before the cluster has its first
    /// placement map.
    /// </summary>
    /// <exception cref="StorageException">The disk has failed.</exception>
    public void MarkStoreUsed()
    {
        if (notes.Store == 0)
        {
            notes.Begin(start: 1);
        }
    }

    /// <summary>
    /// Puts this node into service. If the node's store has lost data, the node stays out of service
    /// and <see cref="Loss"/> is set. The node enters service despite the loss if its store is in
    /// memory, or if the host's settings accept data loss. The settings have no effect if the store
    /// would reuse revision numbers.
    /// </summary>
    /// <param name="map">The cluster's map.</param>
    /// <param name="wasHere">
    /// Whether the node has been in service before, regardless of what its store contains.
    /// </param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The metadata or the node's disk failed.</exception>
    public async Task EnterAsync(PlacementMap map, bool wasHere, CancellationToken ct)
    {
        var known = await store.FindMemberAsync(self.Id, ct);
        if (StoreLoss.Find(self.Id, notes, map, known?.Entry, wasHere) is { } loss)
        {
            if (settings.KeepsData && !(settings.AcceptsLoss && loss.CanBeAccepted))
            {
                Loss = loss;
                Log.DataMissing(logger, loss.Text);
                return;
            }

            Log.LossAccepted(logger, loss.Text);
        }

        var start = Math.Max(notes.StartCount, known?.Entry.Start ?? 0) + 1;
        notes.Begin(start);
        var entry = MapCodec.Entry(self, MemberEntry.Types.State.InService);
        (entry.Store, entry.Start) = (notes.Store, start);
        if (!await store.PutMemberAsync(entry, known?.Number, ct))
        {
            throw new StorageException(
                StorageError.Unavailable,
                $"The metadata record of node {self.Id} was changed by a concurrent write."
            );
        }

        _entry = entry;
    }

    /// <summary>
    /// Increments the node's start counter, first in its store and then in the cluster's metadata. An
    /// outdated copy of the store can then be detected by its lower counter. Does nothing if the node
    /// is not in service.
    /// </summary>
    /// <exception cref="StorageException">The metadata or the node's disk failed.</exception>
    public async Task IncrementStartAsync(CancellationToken ct)
    {
        if (
            _entry is not null
            && Loss is null
            && await store.FindMemberAsync(self.Id, ct) is { } found
            && found.Entry.Store == notes.Store
        )
        {
            found.Entry.Start = Math.Max(notes.StartCount, found.Entry.Start) + 1;
            notes.Begin(found.Entry.Start);
            await store.PutMemberAsync(found.Entry, found.Number, ct);
        }
    }

    /// <summary>
    /// Restores node records that are missing from the metadata. Replaces an existing record only to
    /// add its missing store id.
    /// </summary>
    /// <param name="members">The node records that this node has read before.</param>
    /// <param name="isCoordinator">Whether this node stores the metadata.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task RestoreAsync(
        ImmutableDictionary<NodeId, MemberEntry> members,
        bool isCoordinator,
        CancellationToken ct
    )
    {
        var stores = (await store.MembersAsync(ct)).ToDictionary(
            entry => entry.Node,
            entry => entry.Store
        );
        IEnumerable<MemberEntry> entries = _entry is { } own
            ? [.. members.Values, own]
            : members.Values;
        if (isCoordinator)
        {
            entries = entries.Concat(
                file.Where(node => node.Id != self.Id || _entry is null)
                    .Select(node => MapCodec.Entry(node, MemberEntry.Types.State.InService))
            );
        }

        foreach (var entry in entries)
        {
            // A node record has no store id if the coordinator created it from the cluster file.
            // Replace such a record if the store id is now known.
            var isThere = stores.TryGetValue(entry.Node, out var known);
            if (!isThere || (known == 0 && entry.Store != 0))
            {
                var found = isThere
                    ? await store.FindMemberAsync(new NodeId(entry.Node), ct)
                    : null;
                stores[entry.Node] = entry.Store;
                await store.PutMemberAsync(entry, found?.Number, ct);
            }
        }
    }
}
