using Google.Protobuf;
using Waverless.Apps;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Messages.Wire;

namespace Waverless.Cluster.Updates;

/// <summary>The apps, connection failures and load that a node has published. Immutable.</summary>
internal sealed class HostApps
{
    private HostApps(HostDetails details)
    {
        foreach (var app in details.Apps)
        {
            Partitions[app.Name] = (int)app.Partitions;
            if (app.Excluded)
            {
                Excluded.Add(app.Name);
            }

            if (app.Uploaded)
            {
                Uploaded.Add(app.Name);
            }
            else
            {
                Apps[app.Name] = new HostedApp(app, knowsTimers: details.HasProgram);
            }
        }

        Program = details.HasProgram ? details.Program : null;
        (PlacementRules, Load, Pins) = (details.PlacementRules, details.Load, details.Pins);
        (WantsShards, UpdatesGradually) = (details.WantsShards, details.UpdatesGradually);
        var following = details.Following ?? new();
        (AcceptsOffers, HasLargeShards) = (following.AcceptsOffers, following.HasLargeShards);
        Prepared = [.. following.Prepared.Select(shard => (int)shard)];
        foreach (var offer in following.Offers.Where(o => o.Shard < IClusterRegistry.ShardCount))
        {
            Offers[(int)offer.Shard] = new(offer.Node);
        }

        Unreachable = [.. details.Unreachable.Select(id => new NodeId(id))];
        Versions = string.Join(' ', Apps.Select(app => $"{app.Key}={app.Value.Version}"));
    }

    /// <summary>The apps that come from the host's own code and folders, by name.</summary>
    public Dictionary<string, HostedApp> Apps { get; } = new(StringComparer.Ordinal);

    /// <summary>Name of the host's application. Null if the node's release does not publish it.</summary>
    public string? Program { get; }

    /// <summary>Names of the apps that the cluster deploys to all nodes.</summary>
    public HashSet<string> Uploaded { get; } = new(StringComparer.Ordinal);

    /// <summary>Number of partitions of each app, including the uploaded apps.</summary>
    public Dictionary<string, int> Partitions { get; } = new(StringComparer.Ordinal);

    /// <summary>Apps whose affinity allows no function that uses data to run on the node.</summary>
    public HashSet<string> Excluded { get; } = new(StringComparer.Ordinal);

    /// <summary>The node's <see cref="ShardPlan.Rules"/>.</summary>
    public uint PlacementRules { get; }

    /// <summary>The node's last measurement. Null if the node does not allow moves by load.</summary>
    public ShardLoadReport? Load { get; }

    /// <summary>The newest pins that the node has seen. Null if it has seen none.</summary>
    public PinTable? Pins { get; }

    /// <summary>Running nodes to which the node has no connection.</summary>
    public HashSet<NodeId> Unreachable { get; }

    /// <inheritdoc cref="IsolatedHandover.WantsShards"/>
    public bool WantsShards { get; }

    /// <summary>Whether the node plans with <see cref="GradualUpdate"/>.</summary>
    public bool UpdatesGradually { get; }

    /// <summary>Whether the node follows the shards that are offered to it.</summary>
    public bool AcceptsOffers { get; }

    /// <inheritdoc cref="Following.FollowerOffers.HasLargeShards"/>
    public bool HasLargeShards { get; }

    /// <inheritdoc cref="Following.FollowerOffers.Offers"/>
    public Dictionary<int, NodeId> Offers { get; } = [];

    /// <inheritdoc cref="Following.ShardFollower.Prepared"/>
    public HashSet<int> Prepared { get; }

    /// <summary>A text that is equal for nodes with the same <see cref="Apps"/>.</summary>
    public string Versions { get; }

    /// <summary>Decodes the details of a registration. Returns null if there are none.</summary>
    public static HostApps? Decode(ReadOnlyMemory<byte> details)
    {
        try
        {
            return details.IsEmpty ? null : new(HostDetails.Parser.ParseFrom(details.Span));
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    /// <summary>Returns the details that this node publishes.</summary>
    /// <param name="apps">The deployed apps, ordered by name.</param>
    /// <param name="isUploaded">Returns whether the cluster deploys an app to all nodes.</param>
    /// <param name="firstNodeOf">Returns <see cref="HostedApp.FirstNode"/> for an app.</param>
    /// <param name="unreachable">Running nodes to which this node has no connection.</param>
    /// <param name="self">This node. Null until it has read the registry.</param>
    /// <param name="placement">The details about shards.</param>
    public static byte[] Encode(
        IEnumerable<DeployedApp> apps,
        Func<string, bool> isUploaded,
        Func<DeployedApp, uint> firstNodeOf,
        IEnumerable<NodeId> unreachable,
        ClusterNode? self,
        HostDetails placement
    ) =>
        new HostDetails(placement)
        {
            Format = 1,
            PlacementRules = ShardPlan.Rules,
            Apps =
            {
                apps.Select(app =>
                {
                    var details = isUploaded(app.Manifest.Name)
                        ? new HostedAppDetails { Name = app.Manifest.Name, Uploaded = true }
                        : Describe(app, firstNodeOf(app));

                    // Only a node with the app can empty the partitions of a former layout.
                    details.Partitions = (uint)
                        Math.Max(app.Manifest.Partitions, app.LayoutGate.Involved);
                    details.Excluded = self is not null && Excludes(app, self);
                    return details;
                }),
            },
            Unreachable = { unreachable.Select(node => node.Value).Order() },
        }.ToByteArray();

    /// <summary>Returns whether the node has a function under its current or a former name.</summary>
    public bool Has(FunctionAddress function) =>
        Apps.TryGetValue(function.App, out var app) && app.Timeouts.ContainsKey(function.Function);

    private static bool Excludes(DeployedApp app, ClusterNode node) =>
        app.Functions.Values.Any(function => !function.IsStateless)
        && app.Functions.Values.All(function =>
            function.IsStateless || !function.Affinity.Allows(node.Id, node.Tags)
        );

    private static HostedAppDetails Describe(DeployedApp app, uint firstNode) =>
        new()
        {
            Name = app.Manifest.Name,
            Version = app.Version.Hash,
            FirstNode = firstNode,
            Functions =
            {
                app.Manifest.Functions.SelectMany(
                    function => function.FormerNames.Prepend(function.Name),
                    (function, name) =>
                        new HostedFunction
                        {
                            Name = name,
                            TimeoutMs = (long)function.Limits.Timeout.TotalMilliseconds,
                            HasTimer = function.Timer is not null,
                            IsJob = function.Traits.IsJob && function.Tenants != TenantMode.Each,
                        }
                ),
            },
        };
}

/// <summary>The version of an app that a node runs.</summary>
internal sealed class HostedApp
{
    public HostedApp(HostedAppDetails app, bool knowsTimers)
    {
        (Version, FirstNode, Partitions) = (app.Version, app.FirstNode, (int)app.Partitions);
        foreach (var function in app.Functions)
        {
            Timeouts.TryAdd(function.Name, TimeSpan.FromMilliseconds(function.TimeoutMs));
            if (function.HasTimer || !knowsTimers)
            {
                Timers.Add(function.Name);
            }

            if (function.IsJob)
            {
                Jobs.Add(function.Name);
            }
        }
    }

    public string Version { get; }

    /// <summary>
    /// Id of the node that brought the version into the cluster. Later nodes with the same version
    /// repeat the id, so the order of two versions does not change while both are running.
    /// </summary>
    public uint FirstNode { get; }

    public int Partitions { get; }

    /// <summary>Timeout of each function, by current and former name.</summary>
    public Dictionary<string, TimeSpan> Timeouts { get; } = new(StringComparer.Ordinal);

    /// <summary>Current and former names of the functions that declare a timer, or may do so.</summary>
    public HashSet<string> Timers { get; } = new(StringComparer.Ordinal);

    /// <summary>Current and former names of the functions whose timers enqueue jobs.</summary>
    public HashSet<string> Jobs { get; } = new(StringComparer.Ordinal);
}
