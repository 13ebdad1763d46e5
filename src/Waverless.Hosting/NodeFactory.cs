using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Views;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Entities.Maintenance;
using Waverless.History;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Extending;
using Waverless.Hosting.Logs;
using Waverless.Hosting.Packages;
using Waverless.Hosting.Threads;
using Waverless.Hosting.Views;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Kv.Logs;
using Waverless.Kv.Transfer;
using Waverless.Maintenance;
using Waverless.Nodes;
using Waverless.Runtime;
using Waverless.Runtime.Middleware;
using Waverless.Scheduling;
using Waverless.Storage;
using Waverless.Storage.History;
using Waverless.Storage.Recovery;

namespace Waverless.Hosting;

/// <summary>Creates the node from the registered services.</summary>
internal static class NodeFactory
{
    /// <summary>Maximum delay between two attempts to process an event.</summary>
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(5);

    public static Node Create(IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<WaverlessOptions>>().Value;
        CheckDatabaseSettings(services, options);
        services.GetRequiredService<SettingsCheck>().CheckKeys();
        var cluster = CreateCluster(services);
        NodeMetrics.Observe(services.GetRequiredService<IMeterFactory>());
        var engine = services.GetRequiredService<IStorageEngine>();
        engine.As<RocksDbStorageEngine>()?.FolderWait = CreateFolderWait(services);
        var health = services.GetRequiredService<BackgroundHealth>();
        if (cluster?.Database is { } database)
        {
            UseLog(engine, database, services);
        }
        else if (cluster is not null && engine.As<IPartitionTransfer>() is null)
        {
            Log.OwnersAreFixed(
                services.GetRequiredService<NodeLoggers>().CreateLogger("Waverless.Cluster"),
                engine.GetType()
            );
        }

        var probe = services.GetService<NodeProbe>();
        var time = NodeClock.Of(services);
        var memory =
            services.GetService<MemoryBudget>()
            ?? MemoryBudget.OfProcess with
            {
                Trim = Wasm.Engine.ResidentMemory.Trim,
            };

        // NodeDetails reports the mean processor usage since the previous reading of this meter. Start
        // the meter now, so that the first reading has a value.
        services.GetRequiredService<ProcessMeter>();
        return new Node(
            new NodeParts
            {
                Engine = engine,
                Scratch = engine.As<MemoryStorageEngine>() is null
                    ? new ScratchFolder(services.GetRequiredService<NodeFolders>().Scratch)
                    : new MemoryScratchFiles(),
                Bucket = FindBucket(services, engine),
                FindBucket = name => services.GetKeyedService<IObjectStore>(name),
                Entities = services.GetRequiredService<EntityCatalog>(),
                Runtimes = HostExtensions.RuntimesOf(services, options.GuestThreadsMax),
                Confinements = new(services.GetServices<ConfinementRule>()),
                Middleware = services.GetService<MiddlewarePipeline>(),
                Threads = services.GetRequiredService<GuestThreads>(),
                WatchThreads = services.GetRequiredService<EventThreads>().CreateFunction,
                Time = time,
                AlarmTime = PreciseTimeOf(services),
                Scheduler = TaskScheduler.Default,
                Random = probe?.Random ?? new Random(),
                DelayClock = probe?.DelayClock,
                Activity = probe?.Activity,
                Plugins = [.. services.GetServices<IPlugin>()],
                Observer = probe?.Observer,
                AnswerCall = DesignTime.IsOn(services) ? DesignTime.Begin(services) : null,
                Meters = services.GetRequiredService<IMeterFactory>(),
                Loggers = services.GetRequiredService<NodeLoggers>(),
                Schedulers = services.GetRequiredService<SchedulerCatalog>(),
                Cluster = cluster,
                Health = health,
                Contexts = services.GetRequiredService<ContextRule>(),
                Layouts = CreateLayouts(services, options),
                HasFailedToLoad = services.GetRequiredService<AppStartup>().HasFailedToLoad,
                History = CreateHistory(services, options),
                KeepsAllRequests = HostEnvironment.IsDevelopment(services),
                SharedHistory = cluster?.Database?.Failures is { } failures
                    ? new(failures, options.HistoryBytesMax, options.HistoryRetention)
                    : null,
                EraseHistories = (app, key, ct) =>
                    new HistoryEraser(services).EraseAsync(app, key, ct),
                Usage = new ProcessUsage(time).Read,
                ProcessLoad = new ProcessMeter(time).Read,
                OpenOnDemand = () =>
                    services.GetRequiredService<NodeStart>().OpenAsync(CancellationToken.None),
                Settings = new NodeSettings
                {
                    NodeId = cluster?.Self.Value ?? 1,
                    ChangeLogRetention =
                        options.ChangeLogRetention ?? NodeLimits.ChangeLogRetention,
                    ObjectRetention = options.ObjectRetention,
                    Memory = memory,
                    Kv = engine.As<IRepartitionable>() is null
                        ? NodeLimits.OfBatches
                        : NodeLimits.OfBuiltInEngines,
                    BacklogSoftMax = options.BacklogMax,
                    BacklogPerKeyMax = options.BacklogPerKeyMax,
                    // Functions copy their payloads, for example into strings of twice the size.
                    BufferedBytesMax = options.BufferedBytesMax ?? memory.BufferedBytes,
                    CachedBytesMax = memory.CachedBytes,
                    AttemptsMax = options.AttemptsMax,
                    MaxRetryDelay = MaxRetryDelay,
                    Deferred = new()
                    {
                        TimersMax = options.TimersMax,
                        MessagesMax = options.DelayedMessagesMax,
                    },
                    Quota = QuotaOf(options),
                    // Reserves a quarter of the threads for short functions.
                    Events = new()
                    {
                        LongDrainsMax = Math.Max(1, options.GuestThreadsMax * 3 / 4),
                        FairKeysMax = options.FairKeysMax,
                    },
                    DeadLetters = new()
                    {
                        Retention = options.DeadLetterRetention,
                        PerAppBytesMax = options.DeadLetterBytesMax,
                    },
                    IdempotencyRetention = options.IdempotencyRetention,
                    JobRetention = options.JobRetention,
                    Weights =
                        options.FairnessWeights.Count == 0
                            ? null
                            : options.FairnessWeights.ToDictionary(
                                one => PartitionKeyText.Encode(one.Key),
                                one => one.Value
                            ),
                    Limits = options.Limits?.Resolve([]) ?? [],
                    MissingFunctionTimeout = options.MissingFunctionTimeout,
                    DrainTimeout = options.DrainTimeout,
                    Warming = new()
                    {
                        // The clock of a test host jumps, so predictions would start processes at random.
                        IsEnabled = options.Prewarm && probe?.Activity is null,
                        BytesMax = options.WarmBytesMax,
                        MachineBytes = static () => MemoryLimit.Bytes,
                        Processors = Math.Max(2, Environment.ProcessorCount),
                        Store = options.DataFolder is null
                            ? null
                            : services.GetRequiredService<NodeFolders>().Usage,
                    },
                },
                Outbox = ContextServices.FindOutbox(services),
            }
        )
        {
            HasOwner = services.GetRequiredService<DeferredStart>().HasSource,
        };
    }

    /// <summary>Resolves the services that must outlive a node which is created later.</summary>
    /// <remarks>The container disposes its services in the reverse order of their creation.</remarks>
    public static void Prepare(IServiceProvider services)
    {
        services.GetRequiredService<ClusterSetup>();
        services.GetRequiredService<ISharedDatabase>().Prepare();
        FindBucket(services, services.GetRequiredService<IStorageEngine>());
        HostExtensions.Resolve<IFunctionRuntime>(services);
        services.GetService<MiddlewarePipeline>();
        services.GetRequiredService<GuestThreads>();
        services.GetRequiredService<EventThreads>();
        _ = PreciseTimeOf(services);
        _ = services.GetServices<IPlugin>();
        _ = ContextServices.FindOutbox(services);
    }

    public static BackgroundHealth CreateHealth(IServiceProvider services) =>
        new(
            services.GetService<NodeProbe>()?.DelayClock ?? NodeClock.Of(services),
            services.GetRequiredService<NodeLoggers>().CreateLogger("Waverless.Events")
        );

    /// <summary>A store in memory uses no bucket, because the objects would outlive it.</summary>
    private static IObjectStore? FindBucket(IServiceProvider services, IStorageEngine engine)
    {
        var bucket = engine.As<MemoryStorageEngine>() is null
            ? services.GetService<IObjectStore>()
            : null;
        return bucket is null || engine.As<IObjectEngine>() is not null
            ? bucket
            : throw new ClusterSetupException(
                $"The storage engine {engine.GetType()} cannot keep blobs in a bucket. Remove the bucket, "
                    + "or use the built-in engine."
            );
    }

    // The other process stops in real time, also if this host has a test clock.
    private static FolderWait CreateFolderWait(IServiceProvider services) =>
        new(
            services.GetRequiredService<IOptions<WaverlessOptions>>().Value.DataFolderLockTimeout
                ?? TimeSpan.FromSeconds(100),
            TimeProvider.System,
            services.GetRequiredService<NodeLoggers>().CreateLogger<RocksDbStorageEngine>(),
            services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default
        );

    private static void CheckDatabaseSettings(IServiceProvider services, WaverlessOptions options)
    {
        if (
            options.PostgresSetting is not { } setting
            || services.GetService<ISharedDatabase>() is not null
        )
        {
            return;
        }

        throw new ClusterSetupException(
            $"'{setting}' is set, but this host does not keep its data in PostgreSQL. Call UsePostgres() of "
                + "the package Waverless.Storage.Postgres, or remove the setting."
        );
    }

    /// <summary>Returns the settings and services of the cluster. Null for a single node.</summary>
    private static ClusterParts? CreateCluster(IServiceProvider services) =>
        services.GetRequiredService<ClusterSetup>().Create() is not { } cluster
            ? null
            : cluster with
            {
                Program = services.GetService<IHostEnvironment>()?.ApplicationName ?? "",
                CreateDepot = node => new NodePackageDepot(
                    node,
                    services.GetRequiredService<NodeFolders>(),
                    services.GetRequiredService<AppInstaller>
                ),
                RequestSettings = services.GetRequiredService<RequestSettings>().UseConfigured(),
                ViewHandler = (request, ct) =>
                    services.GetRequiredService<NodeViews>().HandleAsync(request, ct),
            };

    /// <summary>
    /// Returns the time provider with the node's precise timers. Null if the host has registered
    /// its own <see cref="TimeProvider"/>, which then also supplies the timers.
    /// </summary>
    private static PreciseTimeProvider? PreciseTimeOf(IServiceProvider services) =>
        services.GetRequiredService<TimeProvider>() == TimeProvider.System
            ? services.GetRequiredService<PreciseTimeProvider>()
            : null;

    private static AppQuota? QuotaOf(WaverlessOptions options) =>
        options.AppBytesMax is null && options.AppKeysMax is null
            ? null
            : new AppQuota { Bytes = options.AppBytesMax, Keys = options.AppKeysMax };

    // A host with a database deletes its folder when it stops, so no process would read the file.
    private static IPartitionLayouts CreateLayouts(
        IServiceProvider services,
        WaverlessOptions options
    ) =>
        options.DataFolder is null || services.GetService<ISharedDatabase>() is not null
            ? new MemoryPartitionLayouts()
            : new PartitionLayoutFile(
                services.GetRequiredService<NodeFolders>().Uploads,
                services.GetRequiredService<NodeLoggers>().CreateLogger<PartitionLayoutFile>()
            );

    private static IHistoryStore? CreateHistory(IServiceProvider services, WaverlessOptions options)
    {
        if (options.HistoryBytesMax == 0)
        {
            return null;
        }

        var time = NodeClock.Of(services);
        var kept = new HistoryStoreOptions(options.HistoryBytesMax, options.HistoryRetention);
        return options.DataFolder is null
            ? new MemoryHistoryStore(kept, time)
            : new FileHistoryStore(
                services.GetRequiredService<NodeFolders>().History,
                kept,
                time,
                services.GetRequiredService<NodeLoggers>().CreateLogger<FileHistoryStore>()
            );
    }

    private static void UseLog(
        IStorageEngine engine,
        ClusterDatabase database,
        IServiceProvider services
    )
    {
        if (engine is not ILoggedEngine logged)
        {
            throw new ClusterSetupException(
                $"The storage engine {engine.GetType()} cannot keep its data in a shared database. Do "
                    + "not register or decorate an IStorageEngine in this host."
            );
        }

        logged.UseLog(
            database.SourceOf() with
            {
                Health = services.GetRequiredService<BackgroundHealth>(),
                KeptFolder = services.GetRequiredService<NodeFolders>().KeptStore,
            }
        );
    }

    public static IStorageEngine CreateEngine(IServiceProvider services)
    {
        var options = services.GetRequiredService<IOptions<WaverlessOptions>>().Value;
        var hasDatabase = services.GetService<ISharedDatabase>() is not null;
        if (!hasDatabase)
        {
            DataFolder.CheckStore(options, services.GetService<IHostEnvironment>());
        }

        var folders = services.GetRequiredService<NodeFolders>();
        var limits = new StorageLimits
        {
            Kv = NodeLimits.OfBatches,
            ChangeLogBytesMax = options.ChangeLogBytesMax,
            HasChangeLogRetention = options.ChangeLogRetention is not null,
        };
        return options.DataFolder is null && !hasDatabase
            ? new MemoryStorageEngine(limits)
            : new RocksDbStorageEngine(
                new RocksDbStorageOptions
                {
                    Folder = folders.Store,
                    FolderAdvice =
                        " Set 'Waverless:DataFolder' to a writable folder."
                        + (
                            options.DataFolder is null
                                ? $" Or set {SystemTemp.Variable} to one."
                                : ""
                        ),
                    Limits = limits,
                    Durability = options.Durability,
                    Meters = services.GetRequiredService<IMeterFactory>(),
                    Logger = services
                        .GetRequiredService<NodeLoggers>()
                        .CreateLogger<RocksDbStorageEngine>(),
                }
            );
    }
}

/// <summary>Reports the processor time and memory that the node's process uses.</summary>
internal static class NodeMetrics
{
    public static void Observe(IMeterFactory meters)
    {
        var meter = meters.Create(WaverlessTelemetry.MeterName);
        meter.CreateObservableCounter(
            WaverlessTelemetry.CpuTime,
            () => Environment.CpuUsage.TotalTime.TotalSeconds,
            "s",
            "Processor time that the node's process has used."
        );
        meter.CreateObservableGauge(
            WaverlessTelemetry.CpuCount,
            () => Environment.ProcessorCount,
            "{cpu}",
            "Number of processors that the node may use."
        );
        meter.CreateObservableGauge(
            WaverlessTelemetry.MemoryUsage,
            () => Environment.WorkingSet,
            "By",
            "Memory that the node's process uses."
        );
        meter.CreateObservableGauge(
            WaverlessTelemetry.MemoryLimit,
            () => MemoryLimit.Bytes ?? 0,
            "By",
            "Memory of the container or the machine."
        );
    }
}
