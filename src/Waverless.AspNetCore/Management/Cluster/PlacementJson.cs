using System.Text.Json;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Kv.Transfer;

namespace Waverless.AspNetCore.Management;

/// <summary>Writes this node's placement map as JSON: which node owns which partitions.</summary>
internal static class PlacementJson
{
    public static void Write(
        Utf8JsonWriter json,
        ClusterMember cluster,
        IEnumerable<AppManifest> apps
    )
    {
        var map = cluster.Homes.Map;
        var shards = map.Homes.CountBy(home => home).ToDictionary();
        var partitions = apps.SelectMany(app =>
                Enumerable
                    .Range(0, app.Partitions)
                    .Select(number => new PartitionId(app.Name, number))
            )
            .ToLookup(partition => cluster.Homes.HomeOf(partition, map));
        json.WriteNumber("epoch", map.Epoch);
        json.WriteNumber("shards", Shards.Count);
        json.WriteNumber("due", cluster.Moves?.PendingShards ?? 0);
        json.WriteNumber("metadata", cluster.Homes.Coordinator.Value);
        json.WriteStartArray("nodes");
        foreach (var node in shards.Keys.OrderBy(node => node.Value))
        {
            json.WriteStartObject();
            json.WriteNumber("node", node.Value);
            json.WriteNumber("shards", shards[node]);
            json.WriteStartArray("partitions");
            foreach (var partition in partitions[node])
            {
                json.WriteStartObject();
                json.WriteString("app", partition.App);
                json.WriteNumber("partition", partition.Number);
                json.WriteNumber("shard", Shards.Of(partition));
                json.WriteEndObject();
            }

            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
