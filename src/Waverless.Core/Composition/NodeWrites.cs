using Waverless.Events;
using Waverless.Invocations.Idempotency;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Kv.Transfer;
using Waverless.Locks;
using Waverless.Repartitioning;
using Waverless.Tenancy;
using Waverless.Workflows;

namespace Waverless.Nodes;

/// <summary>The components of a node that write to the store.</summary>
internal sealed class NodeWrites
{
    public NodeWrites(NodeFoundation node, NodeEvents events)
    {
        var (parts, settings) = (node.Parts, node.Parts.Settings);
        var isBuiltIn = node.LocalEngine.As<IRepartitionable>() is not null;
        var tenants = isBuiltIn ? parts.Contexts.Tenants : null;
        var quotas = tenants is null
            ? null
            : new TenantQuotas(tenants, parts.Contexts.Services, settings.Quota);
        var system = new SystemCommits(parts.Engine, node.Catalog, parts.Time, settings.Quota)
        {
            Lockouts = node.Rules.Lockouts,
            Tenants = tenants,
            Quotas = quotas,
        };
        Collector = new BlobCollector(
            parts.Engine,
            system,
            node.Tasks,
            node.IsLocal,
            sharedTime: node.Connection is null ? null : parts.Time
        );
        Commits = new CommitPipeline(
            parts.Engine,
            node.Catalog,
            node.Backlog,
            events.Queues,
            node.Cascades,
            settings.Kv,
            parts.Time,
            new KvMetrics(parts.Meters, parts.Time, parts.Labels),
            system,
            Collector,
            settings.Deferred
        )
        {
            Quotas = events.Quotas,
            Contexts = parts.Contexts,
        };
        Jobs = new JobRuns(
            parts.Engine,
            system,
            events.Jobs,
            node.Tasks,
            isShared: node.Connection is not null
        )
        {
            Tenants = parts.Contexts.Tenants is null ? null : new(node.Rules.Lockouts, node.Tasks),
        };
        node.Catalog.Plugins.Add(
            new JobOwner(Jobs, events.Jobs, node.Catalog.Plugins),
            new CallOwners(Commits, events.Jobs)
        );

        FormerRecords = new(Commits, settings.IdempotencyRetention);
        JobQueue = new(Commits, FormerRecords, events.Jobs);
        node.Catalog.Plugins.Add(CommitPlugins.Select(Commits, FormerRecords, events, parts));
        Owners = new EventOwners(node.Catalog.Plugins);
        Sweeps = new OwnerSweeps(events.Parts, events.Queues, Owners);
        var objects = node.LocalEngine.As<IObjectEngine>();
        var hasBucket = parts.Bucket is not null;
        var hasBatches =
            (hasBucket || objects is { HasObjectFolder: true })
            && settings.Kv.BatchBytesMax >= BlobBatches.Bytes;
        ObjectExpiry = objects is null
            ? null
            : new(parts.Engine, objects, system, node.Tasks, node.IsLocal, hasBucket);
        Blobs = new BlobStore(
            parts.Engine,
            system,
            Collector,
            settings.Kv.BlobBytesMax,
            new Random(parts.Random.Next()),
            parts.Time
        )
        {
            Batches = hasBatches ? new(settings.Memory.BlobBytes) : null,
        };
        Payloads = new(parts.Engine, Blobs, parts.Scratch);
        node.Catalog.Plugins.Add(
            Payloads,
            new PayloadLimits(settings.Kv, () => FindPayloadObstacle(isBuiltIn))
        );
        if (isBuiltIn)
        {
            PayloadSweeper = new(parts.Engine, system, Collector, node.Tasks, node.IsLocal);
            Collector.PayloadFound = PayloadSweeper.OnFound;
            node.Catalog.Plugins.Add(PayloadSweeper);
        }

        Locks = new LockLeases(
            Commits,
            parts.Time,
            parts.Scheduler,
            node.Health,
            node.BootId,
            node.Connection?.Locks,
            parts.DelayClock,
            node.Stopping
        );
        Tenants = new NodeTenants(Commits, quotas, node.Readiness, parts.Time);
        Eraser = new KeyEraser(
            Commits,
            Collector,
            node.Tasks,
            isBuiltIn,
            app => IsLayoutStableAsync(node, app)
        )
        {
            Failures = node.Parts.SharedHistory?.Store,
            EraseHistories = parts.EraseHistories,
            HasBucket = hasBucket,
        };
        Expiry =
            isBuiltIn && settings.ChangeLogRetention is { } retention
                ? new ChangeLogExpiry(Commits, node.Tasks, node.Readiness, retention)
                : null;
    }

    /// <summary>Null on a single node. Set when the node has joined its cluster.</summary>
    public IClusterMember? Member { get; set; }

    public BlobCollector Collector { get; }

    public CommitPipeline Commits { get; }

    public FormerRecords FormerRecords { get; }

    public JobQueue JobQueue { get; }

    public JobRuns Jobs { get; }

    public EventOwners Owners { get; }

    public OwnerSweeps Sweeps { get; }

    public BlobStore Blobs { get; }

    /// <summary>Null with a custom engine.</summary>
    public ObjectExpiry? ObjectExpiry { get; }

    public PayloadStore Payloads { get; }

    /// <summary>Null with a custom storage engine.</summary>
    public PayloadSweeper? PayloadSweeper { get; }

    public LockLeases Locks { get; }

    public NodeTenants Tenants { get; }

    public KeyEraser Eraser { get; }

    /// <summary>Null if the age of the change log has no limit.</summary>
    public ChangeLogExpiry? Expiry { get; }

    private string? FindPayloadObstacle(bool isBuiltIn)
    {
        if (!isBuiltIn)
        {
            return "the host has a custom storage engine";
        }

        return Member?.HasEarlierRelease == true
            ? "a host of the cluster still has release 1.4.0"
            : null;
    }

    private async ValueTask<bool> IsLayoutStableAsync(NodeFoundation node, string app)
    {
        var store = new LayoutStore(app, node.Parts.Engine, node.Tasks, node.Stopping);
        return Commits.ChangingGateOf(app) is null
            || await store.ReadPlanAsync() is null or { Step: LayoutStep.None };
    }
}
