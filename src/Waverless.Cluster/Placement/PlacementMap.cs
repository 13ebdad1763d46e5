using System.Collections.Immutable;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.Cluster.Placement;

/// <summary>
/// Assigns an owner to each shard. Among maps with the same <see cref="History"/>, a newer map has a
/// higher epoch. If a node receives a request that is based on an older map, the node responds with
/// its newer map. Immutable.
/// </summary>
internal sealed class PlacementMap
{
    /// <param name="epoch">
    /// The version of the map. 0 if it was computed from the cluster file and never stored.
    /// </param>
    /// <param name="owners">The owner of each shard.</param>
    /// <param name="history">Id of the sequence of maps that this map belongs to. 0 if unknown.</param>
    /// <param name="since">
    /// The epoch in which each shard got its owner. If omitted, <paramref name="epoch"/> is used for
    /// all shards.
    /// </param>
    public PlacementMap(
        ulong epoch,
        ImmutableArray<NodeId> owners,
        ulong history = 0,
        ImmutableArray<ulong> since = default
    )
    {
        if (owners.Length != Shards.Count)
        {
            throw new ArgumentException(
                $"The placement map has {owners.Length} shards; expected {Shards.Count}.",
                nameof(owners)
            );
        }

        Epoch = epoch;
        Owners = owners;
        History = history;
        Since = since.IsDefault ? [.. Enumerable.Repeat(epoch, Shards.Count)] : since;
        HasSince = !since.IsDefault;
    }

    public ulong Epoch { get; }

    /// <summary>Whether this map or an earlier one was stored in the metadata.</summary>
    public bool IsStored => Epoch > 0;

    public ImmutableArray<NodeId> Owners { get; }

    /// <summary>
    /// Id of the sequence of maps that this map belongs to. Epochs can be compared only within one
    /// sequence. 0 if unknown.
    /// </summary>
    public ulong History { get; }

    /// <summary>The epoch in which each shard got its owner.</summary>
    public ImmutableArray<ulong> Since { get; }

    /// <summary>
    /// Whether <see cref="Since"/> was passed to the constructor. If false, it contains the map's epoch
    /// for every shard.
    /// </summary>
    private bool HasSince { get; }

    /// <summary>
    /// The owner of the cluster's metadata. Null if the cluster file determines it.
    /// </summary>
    public NodeId? Coordinator { get; init; }

    public NodeId OwnerOf(PartitionId partition) => Owners[Shards.Of(partition)];

    /// <summary>Returns the number of shards that a node owns.</summary>
    public int ShardCountOf(NodeId node) => Owners.Count(owner => owner == node);

    /// <summary>
    /// Returns a map with the next epoch, in which the given shards have a new owner.
    /// </summary>
    public PlacementMap With(IEnumerable<int> shards, NodeId owner)
    {
        var owners = Owners.ToBuilder();
        var since = Since.ToBuilder();
        foreach (var shard in shards)
        {
            owners[shard] = owner;
            since[shard] = Epoch + 1;
        }

        return new(Epoch + 1, owners.MoveToImmutable(), History, since.MoveToImmutable())
        {
            Coordinator = Coordinator,
        };
    }

    /// <summary>Returns a copy of this map with another epoch and <see cref="History"/>.</summary>
    public PlacementMap At(ulong epoch, ulong history) =>
        new(epoch, Owners, history, Since) { Coordinator = Coordinator };

    /// <summary>
    /// Returns whether both maps have the same <see cref="History"/>. Also returns true if the
    /// <see cref="History"/> of either map is 0 (unknown).
    /// </summary>
    public bool HasSameHistory(PlacementMap other) =>
        History == other.History || History == 0 || other.History == 0;

    /// <summary>
    /// Returns this map, with missing values taken from an earlier map. Nodes of an older version
    /// write neither <see cref="History"/> nor <see cref="Since"/>.
    /// </summary>
    public PlacementMap WithDefaultsFrom(PlacementMap before)
    {
        var history = History == 0 ? before.History : History;
        if (HasSince)
        {
            return history == History ? this : At(Epoch, history);
        }

        var since = Enumerable
            .Range(0, Shards.Count)
            .Select(shard => Owners[shard] == before.Owners[shard] ? before.Since[shard] : Epoch);
        return new(Epoch, Owners, history, [.. since]) { Coordinator = Coordinator };
    }

    /// <summary>
    /// Merges two maps with the same <see cref="History"/> that have diverged, for example after the
    /// metadata was restored from a backup. For each shard, the later change is used.
    /// </summary>
    /// <returns>
    /// <paramref name="stored"/> if it contains all changes, otherwise a map that is newer than
    /// both.
    /// </returns>
    public static PlacementMap Merge(PlacementMap stored, PlacementMap own)
    {
        var (owners, since) = (stored.Owners.ToBuilder(), stored.Since.ToBuilder());
        for (var shard = 0; shard < Shards.Count; shard++)
        {
            if (own.Since[shard] > stored.Since[shard])
            {
                (owners[shard], since[shard]) = (own.Owners[shard], own.Since[shard]);
            }
        }

        if (stored.Epoch > own.Epoch && owners.SequenceEqual(stored.Owners))
        {
            return stored;
        }

        if (stored.Epoch == own.Epoch && own.Owners.SequenceEqual(stored.Owners))
        {
            return stored;
        }

        var history = stored.History == 0 ? own.History : stored.History;
        var epoch = Math.Max(stored.Epoch, own.Epoch) + 1;
        return new(epoch, owners.MoveToImmutable(), history, since.MoveToImmutable());
    }

    public Waverless.Cluster.Messages.Wire.PlacementMap ToWire()
    {
        var wire = new Waverless.Cluster.Messages.Wire.PlacementMap
        {
            Epoch = Epoch,
            History = History,
            Coordinator = Coordinator?.Value ?? 0,
        };
        wire.Owners.AddRange(Owners.Select(owner => owner.Value));
        wire.Since.AddRange(Since);
        return wire;
    }

    /// <summary>Decodes a map. Returns null if the message is null or invalid.</summary>
    public static PlacementMap? FromWire(Messages.Wire.PlacementMap? wire) =>
        wire is null
            ? null
            : Of(wire.Epoch, wire.Owners, wire.History, wire.Since, wire.Coordinator);

    /// <summary>
    /// Creates a map from its fields. Returns null if the number of shards is wrong.
    /// </summary>
    public static PlacementMap? Of(
        ulong epoch,
        IReadOnlyCollection<uint> owners,
        ulong history,
        IReadOnlyCollection<ulong> since,
        uint coordinator = 0
    ) =>
        owners.Count != Shards.Count
            ? null
            : new PlacementMap(
                epoch,
                [.. owners.Select(owner => new NodeId(owner))],
                history,
                since.Count == Shards.Count ? [.. since] : default
            )
            {
                Coordinator = coordinator == 0 ? null : new NodeId(coordinator),
            };
}
