using Waverless.Cluster.Messages.Wire;
using Waverless.Kv.Transfer;
using PlacementMap = Waverless.Cluster.Placement.PlacementMap;

namespace Waverless.Cluster.Moves;

/// <summary>Describes why a node's store is not the one that the cluster expects.</summary>
/// <param name="Code">The reason as a code, for programs.</param>
/// <param name="Text">The problem, the affected shards, and the solution.</param>
internal sealed record StoreLoss(string Code, string Text)
{
    private const string Fix =
        " Mount the right folder or restore a backup, and start the node again. If the data is lost"
        + " permanently, start the node once with 'Waverless:AcceptDataLoss' set to true.";

    private const string FixOld =
        " Mount the right folder or restore a backup, and start the node again. If the newer data is"
        + " lost permanently, run 'waverless repair --anew' with the data folder first.";

    /// <summary>
    /// Whether the node can be configured to start despite the data loss. False if the store would
    /// reuse revision numbers. Other nodes would discard messages with reused numbers as duplicates.
    /// </summary>
    public bool CanBeAccepted { get; init; } = true;

    /// <summary>Compares the node's store with the node's record in the metadata.</summary>
    /// <param name="self">The node.</param>
    /// <param name="notes">The data that the node stores about itself.</param>
    /// <param name="map">The assignment of shards to nodes.</param>
    /// <param name="entry">The node's record in the metadata. Null if there is none.</param>
    /// <param name="wasHere">
    /// Whether the node is known to have been in service before, even if its store has no record of
    /// it.
    /// </param>
    /// <returns>Description of the data loss. Null if no data is missing.</returns>
    public static StoreLoss? Find(
        NodeId self,
        NodeStateStore notes,
        PlacementMap map,
        MemberEntry? entry,
        bool wasHere
    )
    {
        var shares = map.ShardCountOf(self);
        if (notes.Map is { } own && !own.HasSameHistory(map))
        {
            return new(
                "other_cluster",
                $"The data folder of node {self} belongs to another cluster, or the cluster was "
                    + "created again without its metadata. Nothing was deleted, and none of the data "
                    + "is served."
                    + Fix
            );
        }

        if (shares == 0)
        {
            return null;
        }

        var expected = $"{shares} of {Shards.Count} shards are owned by node {self}";
        var store = entry?.Store ?? 0;
        if (notes.Map is null)
        {
            return wasHere || (store != 0 && store != notes.Store)
                ? new(
                    "store_empty",
                    $"{expected}, but its data folder is empty. The disk was lost, or a volume is "
                        + "not mounted."
                        + Fix
                )
                : null;
        }

        if (store == 0 || notes.Store == 0 || notes.IsRestored)
        {
            return null;
        }

        if (store != notes.Store)
        {
            return new(
                "store_other",
                $"{expected}, but the node last used a different data folder." + FixOld
            )
            {
                CanBeAccepted = false,
            };
        }

        return entry!.Start > notes.StartCount
            ? new(
                "store_older",
                $"{expected}, but its data folder is an old copy that lacks later changes." + FixOld
            )
            {
                CanBeAccepted = false,
            }
            : null;
    }
}
