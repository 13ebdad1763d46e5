using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scheduling.Loads;
using Waverless.Scheduling.Warming;
using Waverless.Tenancy;

namespace Waverless.Nodes;

/// <summary>The components that all other parts of a node use, and its connection to the cluster.</summary>
internal sealed class NodeFoundation
{
    public NodeFoundation(NodeParts local, CancellationToken stopping)
    {
        var (settings, delays) = (local.Settings, local.Delays);
        (LocalEngine, Stopping) = (local.Engine, stopping);
        Catalog = new();
        Catalog.Plugins.Add([.. local.Plugins]);
        Catalog.Plugins.Add(TenantPlugins.Of(local.Contexts.Tenants, LocalEngine));
        Rules = new FlowRules(Catalog, settings.Weights) { IsLoaded = false };
        Readiness = new NodeReadiness { Open = local.OpenOnDemand };
        var bootId = BootId = (ulong)local.Random.NextInt64(1, long.MaxValue);
        Backlog = new Backlog(settings.BacklogSoftMax, settings.BacklogHardMax);
        Limits = new LimitCatalog(settings.Limits);
        Health =
            local.Health
            ?? new BackgroundHealth(delays, local.Loggers.CreateLogger("Waverless.Events"));
        BackgroundMetrics.Observe(local.Meters, Health);
        Warming = new AppWarming(
            Catalog,
            new LoadGauge(Catalog, Backlog, local.Threads) { Usage = local.Usage },
            new WarmMetrics(local.Meters, local.Labels),
            settings.Warming,
            local.Time,
            local.Scheduler,
            Health,
            local.Loggers.CreateLogger("Waverless.Scheduling")
        );
        Spans = new InvocationSpans(settings.NodeId);
        Tasks = new BackgroundTasks(local.Time, local.Scheduler, Health, delays, local.Activity);
        Rules.Lockouts.Changed += (lockout, hasBegun) => Alerts.OnChanged(lockout, hasBegun);
        var connection = Connection = local.Cluster?.Connect(
            local,
            Catalog,
            bootId,
            Warming,
            Spans,
            Tasks
        );
        Parts = local with { Engine = connection?.Engine ?? local.Engine };
        RuleStore = new RuleStore(
            Rules,
            Parts.Engine,
            local.Time,
            local.Loggers.CreateLogger("Waverless.Events")
        );
        Cascades = new CascadeRegistry(settings.NodeId, bootId, local.Time, connection?.Cascades);
        Limiter = new Limiter(
            Limits,
            Rules,
            new LimitParts(local.Time)
            {
                AlarmTime = local.AlarmTime ?? local.Time,
                Tasks = Tasks,
                Engine = Parts.Engine,
                Meters = local.Meters,
                Loggers = local.Loggers,
                BootId = bootId,
                IsClockFrozen = local.Activity is not null,
            }
        );
    }

    /// <summary>Dependencies of the node. In a cluster, their engine covers all nodes.</summary>
    public NodeParts Parts { get; }

    /// <summary>The store of this node alone.</summary>
    public IStorageEngine LocalEngine { get; }

    public AppCatalog Catalog { get; }

    public CancellationToken Stopping { get; }

    public NodeReadiness Readiness { get; }

    public ulong BootId { get; }

    public Backlog Backlog { get; }

    public FlowRules Rules { get; }

    public RuleStore RuleStore { get; }

    public LockoutAlerts Alerts => field ??= new(Rules, Tasks);

    public LimitCatalog Limits { get; }

    public Limiter Limiter { get; }

    public BackgroundHealth Health { get; }

    public AppWarming Warming { get; }

    public InvocationSpans Spans { get; }

    public BackgroundTasks Tasks { get; }

    public IClusterConnection? Connection { get; }

    public CascadeRegistry Cascades { get; }

    public bool IsLocal(PartitionId partition) => Connection?.IsLocal(partition) ?? true;
}
