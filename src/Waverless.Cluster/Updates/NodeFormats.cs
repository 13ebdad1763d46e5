using System.Collections.Immutable;
using Waverless.Cluster.Deployment;
using Waverless.Cluster.Membership;
using Waverless.Cluster.Placement;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;

namespace Waverless.Cluster.Updates;

/// <summary>Finds the members and owners that run an earlier release. Thread-safe.</summary>
internal sealed class NodeFormats(
    IKvStore metadata,
    IMembership members,
    PartitionOwners owners,
    BackgroundTasks tasks,
    CancellationToken stopping
) : MetadataFollower(metadata, CatalogKeys.NodePrefix, tasks, stopping)
{
    // The features of 1.1.0 must keep working on a node that starts while the metadata is down.
    private static readonly OutdatedNode Unknown = new(
        FormatLevel.Carried,
        "The versions of its nodes are unknown until its metadata is reachable."
    );

    private volatile ImmutableDictionary<NodeId, FormatLevel> _outdated = ImmutableDictionary<
        NodeId,
        FormatLevel
    >.Empty;
    private volatile Finding? _last;

    /// <summary>Creates a follower that supplies the node's <see cref="FormatGate"/>.</summary>
    public static NodeFormats Attach(
        IKvStore metadata,
        ClusterConnection cluster,
        NodeServices node
    )
    {
        var formats = new NodeFormats(
            metadata,
            cluster.Members,
            cluster.Owners,
            node.Tasks,
            cluster.Stopping
        );
        var gate = node.Parts.Contexts.Formats;
        gate.FindOldest = formats.FindOldest;
        gate.Logger = node.Parts.Loggers.CreateLogger("Waverless.Cluster");
        return formats;
    }

    private OutdatedNode? FindOldest()
    {
        var (isLoaded, outdated) = (IsLoaded, _outdated);
        if (!isLoaded || outdated.IsEmpty)
        {
            return isLoaded ? null : Unknown;
        }

        var (view, map, last) = (members.Current, owners.Map, _last);
        if (
            last?.Outdated != outdated
            || !ReferenceEquals(last.View, view)
            || !ReferenceEquals(last.Map, map)
        )
        {
            _last = last = new(outdated, view, map);
        }

        return last.Oldest;
    }

    protected override Task ApplyAsync(KvEntry entry)
    {
        var record = Messages.Wire.NodeRecord.Parser.ParseFrom(entry.Value.Span);

        // Release 1.1.0 is the first that can remove apps.
        var level = (FormatLevel)Math.Max(record.FormatLevel, record.CanRemoveApps ? 1 : 0);
        var node = new NodeId(record.Node);
        _outdated =
            level < FormatGate.Level && node != owners.Self
                ? _outdated.SetItem(node, level)
                : _outdated.Remove(node);
        return Task.CompletedTask;
    }

    private sealed record Finding(
        ImmutableDictionary<NodeId, FormatLevel> Outdated,
        MembershipView View,
        PlacementMap Map
    )
    {
        public OutdatedNode? Oldest { get; } =
            Outdated
                .Where(one => View.Find(one.Key)?.IsPresent == true || Map.Owners.Contains(one.Key))
                .OrderBy(one => (one.Value, one.Key.Value))
                .Select(one => new OutdatedNode(
                    one.Value,
                    $"Node {one.Key} runs an earlier release of Waverless. Update that node, and try again."
                ))
                .FirstOrDefault();
    }
}
