using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Waverless.Cluster.Placement;
using Waverless.Kv;

namespace Waverless.Cluster.Moves;

/// <summary>
/// Restores the latest placement map after the metadata store was lost or restored from a backup. The
/// nodes write their copies of the map back to the store.
/// </summary>
/// <param name="store">The cluster's metadata.</param>
/// <param name="owners">The map of this node.</param>
/// <param name="others">The other nodes of the cluster file.</param>
/// <param name="settings">The host's settings for lost data.</param>
/// <param name="newId">Returns a random number that is not 0.</param>
/// <param name="time">The clock of the node.</param>
/// <param name="logger">The logger.</param>
internal sealed class MapRecovery(
    MapStore store,
    PartitionOwners owners,
    ImmutableArray<NodeId> others,
    DataSettings settings,
    Func<ulong> newId,
    TimeProvider time,
    ILogger logger
)
{
    private ImmutableArray<NodeId> _awaited = [];

    /// <summary>
    /// The nodes that must start before the cluster's first placement map is created. Empty if
    /// there are none.
    /// </summary>
    public ImmutableArray<NodeId> Awaited => _awaited;

    /// <summary>Whether this node has restored a map that the metadata had lost.</summary>
    public bool HasRestoredMap { get; private set; }

    /// <summary>Merges this node's placement map with the one in the cluster's metadata.</summary>
    /// <returns>
    /// The resulting map in the metadata. Null if neither the metadata nor this node has a map.
    /// </returns>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<PlacementMap?> RestoreAsync(CancellationToken ct)
    {
        while (true)
        {
            var own = owners.Map;
            if (await store.FindMapAsync(ct) is not { } found)
            {
                if (!own.IsStored)
                {
                    return null;
                }

                var lost = own.At(own.Epoch + 1, own.History == 0 ? newId() : own.History);
                HasRestoredMap |= await store.CreateMapAsync(lost, isFirst: false, ct);
                Log.MapPutBack(logger, lost.Epoch);
                continue;
            }

            if (!found.Map.HasSameHistory(own))
            {
                return found.Map;
            }

            var map = found.Map.WithDefaultsFrom(own);
            var joined = own.IsStored ? PlacementMap.Merge(map, own) : map;
            if (found.Map.History == 0 && owners.Self == owners.Coordinator)
            {
                // Older versions of Waverless stored the map without a history id. Assign one now.
                var history = joined.History == 0 ? newId() : joined.History;
                joined = joined.At(joined.Epoch + 1, history);
            }

            if (joined == map)
            {
                return map;
            }

            if (
                await store.ReplaceMapAsync(joined, found.Number, [], null, ct)
                == CommitStatus.Committed
            )
            {
                if (!joined.Owners.SequenceEqual(map.Owners) || own.Epoch > map.Epoch)
                {
                    Log.MapJoined(logger, map.Epoch, joined.Epoch);
                }

                return joined;
            }
        }
    }

    /// <summary>
    /// Creates the first placement map of a new cluster. Waits until all nodes in the cluster file
    /// have started, because one of them might have the map of an existing cluster.
    /// </summary>
    /// <returns>The new map, or the map that another node has restored in the meantime.</returns>
    /// <exception cref="StorageException">The metadata cannot be reached.</exception>
    public async Task<PlacementMap> CreateAsync(CancellationToken ct)
    {
        var since = time.GetTimestamp();
        var isTold = false;
        while (true)
        {
            if (await store.FindMapAsync(ct) is { } found)
            {
                _awaited = [];
                return found.Map;
            }

            var awaited = await GetUnregisteredAsync(ct);
            var waited = time.GetElapsedTime(since);
            if (awaited.IsEmpty || (settings.AcceptsLoss && waited > MoveLimits.CatchUpTimeout))
            {
                var first = owners.Map.At(1, newId());
                await store.CreateMapAsync(first, isFirst: true, ct);
                continue;
            }

            _awaited = awaited;
            if (!isTold && waited > MoveLimits.CatchUpTimeout)
            {
                isTold = true;
                Log.NodesAwaited(logger, string.Join(", ", awaited));
            }

            await Task.Delay(MoveLimits.RetryDelay, time, ct);
        }
    }

    /// <summary>
    /// Returns the nodes of the cluster file that have not registered in the metadata.
    /// </summary>
    private async Task<ImmutableArray<NodeId>> GetUnregisteredAsync(CancellationToken ct)
    {
        var silent = ImmutableArray.CreateBuilder<NodeId>();
        foreach (var node in others)
        {
            if (await store.GetRegistrationAsync(node, ct) == 0)
            {
                silent.Add(node);
            }
        }

        return silent.ToImmutable();
    }
}
