using System.Globalization;
using Microsoft.Extensions.Configuration;
using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Processes;
using Waverless.Scheduling;
using Waverless.Storage;
using Waverless.Transport;

namespace Waverless.Hosting;

/// <summary>
/// Settings of a node. They are read from the section <c>Waverless</c> of the host's configuration.
/// </summary>
public sealed class WaverlessOptions
{
    internal const string Section = "Waverless";
    internal const string NodesSection = "Nodes";
    internal const string JoinSection = "Join";
    internal const string DataFolderDefault = "waverless-data";

    // A separate instance, so that a setting with the same text differs from it. A flag in the setter would
    // not work, because the binder also assigns the current value to a property without a setting.
    private static readonly string UnnamedFolder = new(DataFolderDefault.AsSpan());

    private readonly List<IConfiguration> _sections = [];

    /// <summary>
    /// Folder for data, deployed packages and compiled code, on a local disk or a block volume. A relative
    /// path starts at the host's content root. Outside <c>Development</c>, a host creates a store only if
    /// this is set.
    /// </summary>
    /// <remarks>
    /// To keep everything in memory, call <c>UseMemory()</c>, which makes this null. Without that call or a
    /// database, null is refused, and so is an empty value.
    /// </remarks>
    /// <value>
    /// Default: <c>waverless-data</c>. In the test host of ASP.NET Core, the default is null.
    /// </value>
    public string? DataFolder { get; set; } = UnnamedFolder;

    /// <summary>
    /// How long a starting host waits for another process to release the <see cref="DataFolder"/>. Zero
    /// fails at once.
    /// </summary>
    /// <remarks>
    /// After this time, the start fails with <c>StorageError.FolderInUse</c>. If the host is stopped while it
    /// waits, <c>Run</c> throws an <c>OperationCanceledException</c>.
    /// </remarks>
    /// <value>Default: null, which means 100 seconds. At most 1 h.</value>
    public TimeSpan? DataFolderLockTimeout { get; set; }

    /// <summary>
    /// Name of a store that the host's environment takes from all other environments, such as a copy for
    /// staging. The triggers pause, unless the store has already admitted this environment.
    /// </summary>
    /// <remarks>
    /// The name is that of the database, or the full path of the data folder or SQLite file. The store keeps
    /// the change, so one start is enough. The start fails while hosts of another environment use the store.
    /// </remarks>
    /// <value>Default: null. A host does not start on the store of another environment.</value>
    public string? TakeOverStore { get; set; }

    /// <summary>
    /// Name of a store that admits the host's environment in addition to its others. The hosts of all these
    /// environments run the same work.
    /// </summary>
    /// <remarks>The name is written as for <see cref="TakeOverStore"/>, and one start is enough.</remarks>
    /// <value>Default: null.</value>
    public string? ShareStore { get; set; }

    /// <summary>The failures that an acknowledged commit survives.</summary>
    /// <remarks>
    /// With <c>Disk</c>, a commit survives a power failure. <c>Process</c> is faster and survives a crash of
    /// the process, but a power failure can lose the latest commits.
    /// </remarks>
    /// <value>Default: <see cref="StorageDurability.Disk"/>.</value>
    public StorageDurability Durability { get; set; } = StorageDurability.Disk;

    /// <summary>
    /// Time that running invocations get to finish when the host stops. Invocations that take longer
    /// are cancelled.
    /// </summary>
    /// <remarks>
    /// <c>HostOptions.ShutdownTimeout</c> becomes 20 s longer than this time, unless you have changed it from
    /// 30 s. The host shortens the wait to leave 20 s or half of that timeout, whichever is less, to the
    /// services that stop later.
    /// </remarks>
    /// <value>Default: 10 s. From 0 s to 1 h.</value>
    public TimeSpan DrainTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Maximum number of waiting events of an app. At this limit, calls that do not come from a
    /// function are rejected with <c>Overloaded</c>. Events with a fairness key and those of paused
    /// functions are counted separately.
    /// </summary>
    /// <value>Default: 100,000. At least 1.</value>
    public long BacklogMax { get; set; } = 100_000;

    /// <summary>
    /// Maximum number of waiting and running events of one fairness key, for each function that declares no
    /// quota. At this limit, new work with that key for that function is rejected.
    /// </summary>
    /// <remarks>
    /// <para>
    /// An operator's quota for the key takes precedence over the function's quota and this value. A paused
    /// function also accepts <c>BacklogMax</c> events without a key. Neither backlog causes other work to be
    /// refused, up to the limits of the app.
    /// </para>
    /// <para>
    /// At the quota, imports and <c>CommitManyAsync</c> wait. A request with <c>Prefer: respond-async</c> is
    /// rejected, and so is the commit of a function that HTTP or host code has called: the caller gets
    /// <c>QueueFull</c>, or the status 429 with <c>Retry-After</c>. Timers and messages to a running workflow
    /// are accepted.
    /// </para>
    /// <para>
    /// A commit is accepted whole while the key is below its quota. Delayed messages count when they are due,
    /// and messages to other partitions when they arrive. Nodes exchange their counts every 250 ms, so a
    /// cluster can exceed a quota by a tenth, plus the events that are sent in that time.
    /// </para>
    /// </remarks>
    /// <value>Default: null, which means <see cref="BacklogMax"/>. At least 1.</value>
    public long? BacklogPerKeyMax { get; set; }

    /// <summary>
    /// Maximum number of waiting fairness keys among which one function is fair on a node. Each key keeps
    /// events in memory. Further events wait on disk in commit order.
    /// </summary>
    /// <remarks>
    /// <para>Beyond this number, the node logs a warning, and health reports <c>fairness</c>.</para>
    /// <para>
    /// The node uses about 20 bytes of memory for each workflow that waits on disk, and for each waiting
    /// ordering key or changed key that has a named fairness key or a priority. The rest of a backlog on disk
    /// uses no memory. After a restart or a move, the node reads the backlog once in the background to find
    /// its keys. Meanwhile, only new messages without an ordering key can pass the unread part.
    /// </para>
    /// </remarks>
    /// <value>Default: 16,384. 1 to 1,000,000.</value>
    public int FairKeysMax { get; set; } = 16_384;

    /// <summary>
    /// Maximum total size in bytes of the request and response bodies that the node holds in memory. At
    /// this limit, calls with a body of more than 64 KiB are rejected with <c>Overloaded</c>. A single
    /// body may exceed the limit.
    /// </summary>
    /// <value>Default: null, an eighth of the memory that the .NET heap may use. At least 0.</value>
    public long? BufferedBytesMax { get; set; }

    /// <summary>
    /// Maximum number of timers that code can create in a partition. At this limit, host code that
    /// creates a timer gets the error <c>Overloaded</c>. Functions can create timers up to ten times
    /// this limit, and then get the error <c>StorageFull</c>.
    /// </summary>
    /// <value>Default: 1,000,000. From 1 to 1,000,000,000.</value>
    public long TimersMax { get; set; } = 1_000_000;

    /// <summary>
    /// Maximum number of delayed messages in a partition. At this limit, host code that sends a
    /// delayed message gets the error <c>Overloaded</c>. Functions can send delayed messages up to
    /// ten times this limit, and then get the error <c>StorageFull</c>.
    /// </summary>
    /// <value>Default: 1,000,000. From 1 to 1,000,000,000.</value>
    public long DelayedMessagesMax { get; set; } = 1_000_000;

    /// <summary>
    /// Weights of fairness keys in all apps, from 0.001 to 1,000. Other keys have the weight 1.
    /// <see cref="Flow.IFlowControl.SetWeightAsync"/> overrides a weight.
    /// </summary>
    /// <value>Default: none. An example is <c>{ "acme": 3, "org:7": 2 }</c>.</value>
    public Dictionary<string, double> FairnessWeights { get; } = [];

    /// <summary>
    /// Maximum size of an app's keys, values and blobs in bytes, unless the app's manifest sets
    /// another limit.
    /// </summary>
    /// <value>Default: null, no limit, but 256 MiB for scripts. At least 0.</value>
    public long? AppBytesMax { get; set; }

    /// <summary>Maximum number of keys per app, unless the app's manifest sets another limit.</summary>
    /// <value>Default: null, no limit. At least 0.</value>
    public long? AppKeysMax { get; set; }

    /// <summary>
    /// Number of attempts to process an event before the event becomes a dead letter, unless the
    /// function sets another number. The delay between attempts doubles from 100 ms up to 5 min. Each
    /// delay is randomly shortened by up to half. The default number of attempts covers an outage of
    /// 5 min.
    /// </summary>
    /// <value>Default: 14. From 1 to 100.</value>
    public int AttemptsMax { get; set; } = 14;

    /// <summary>Age at which dead letters are deleted, although their work was not done.</summary>
    /// <remarks>Parked events are not deleted.</remarks>
    /// <value>Default: null, to keep them until a replay or drop. From 1 min to 10 years.</value>
    public TimeSpan? DeadLetterRetention { get; set; }

    /// <summary>
    /// Maximum total size of an app's dead letters in bytes. Each dead letter counts as at least 1
    /// KiB.
    /// </summary>
    /// <remarks>
    /// Dead letters are never deleted to make room. A dead letter that reaches or exceeds the limit is
    /// still stored, but the failing function is then suspended. Its events wait until dead letters are
    /// replayed or dropped.
    /// </remarks>
    /// <value>Default: 1 GiB. From 1 MiB to 1 TiB.</value>
    public long DeadLetterBytesMax { get; set; } = 1L << 30;

    /// <summary>
    /// Maximum size of the invocation history in bytes. The oldest entries are deleted first. 0
    /// disables the history (see docs/guides/history.md). The history is stored on the node's disk, or in
    /// memory if there is no <see cref="DataFolder"/>. The failures in a shared database have the same limit.
    /// </summary>
    /// <value>Default: 64 MiB. 0, or from 1 MiB to 64 GiB.</value>
    public long HistoryBytesMax { get; set; } = 64L * 1024 * 1024;

    /// <summary>Time for which the history keeps an invocation.</summary>
    /// <value>Default: 7 days. From 1 min to 10 years.</value>
    public TimeSpan HistoryRetention { get; set; } = TimeSpan.FromDays(7);

    /// <summary>
    /// Maximum size in bytes of a partition's change log, which contains the earlier values of keys.
    /// </summary>
    /// <value>
    /// At least 1 MiB. Default: null, which means 16 MiB. A partition from before version 2.0.0 is instead
    /// limited only by its quota.
    /// </value>
    public long? ChangeLogBytesMax { get; set; }

    /// <summary>Time for which the change log keeps a commit.</summary>
    /// <value>
    /// From 1 s to 10 years. Default: null, which means 7 days, and no limit for a partition from before
    /// version 2.0.0.
    /// </value>
    public TimeSpan? ChangeLogRetention { get; set; }

    /// <summary>
    /// Time for which a bucket keeps the bytes of a deleted blob, so that a restored backup finds them.
    /// </summary>
    /// <value>From 1 hour to 10 years. Default: 30 days.</value>
    public TimeSpan ObjectRetention { get; set; } = TimeSpan.FromDays(30);

    /// <summary>
    /// Time for which an idempotency key is remembered, measured by the store's clock.
    /// </summary>
    /// <value>Default: 24 h. From 1 s to 366 days.</value>
    public TimeSpan IdempotencyRetention { get; set; } = TimeSpan.FromHours(24);

    /// <summary>
    /// Time for which the status of a job or workflow is kept after its end (see docs/guides/jobs.md).
    /// </summary>
    /// <value>Default: 7 days. From 1 min to 366 days.</value>
    public TimeSpan JobRetention { get; set; } = TimeSpan.FromDays(7);

    /// <summary>
    /// Time for which events wait for a function that no running host has, before they become dead
    /// letters. Applies only to hosts that share a database (see docs/guides/updates.md).
    /// </summary>
    /// <value>Default: 15 min. From 0 to 366 days.</value>
    public TimeSpan MissingFunctionTimeout { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>
    /// Identifies the code of the host's .NET functions, for example by a commit id. The version of a
    /// .NET app changes with this value and with the declarations of its functions.
    /// </summary>
    /// <value>Default: null, which derives the value from the program's assemblies.</value>
    public string? CodeVersion { get; set; }

    /// <summary>Maximum number of threads for functions that run synchronously.</summary>
    /// <remarks>
    /// Further functions get a spare thread or wait. If all threads are waiting for calls that also need a
    /// thread, the next such call is rejected with status 503.
    /// </remarks>
    /// <value>Default: 256. From 1 to 4,096.</value>
    public int GuestThreadsMax { get; set; } = 256;

    /// <summary>
    /// Maximum number of further threads. Functions with few threads get them while other functions
    /// occupy all of <see cref="GuestThreadsMax"/>, for example by waiting for a slow server.
    /// </summary>
    /// <remarks>A function gets up to 16 of these threads, and one app at most half of them.</remarks>
    /// <value>Default: 256. From 0 to 4,096. Lower if <see cref="WasmInstancesMax"/> is too low.</value>
    public int SpareGuestThreadsMax { get; set; } = 256;

    /// <summary>
    /// Number of threads that the events of .NET functions may block. At this number, further events of
    /// the blocking functions wait. The node adds at most twice as many threads to the thread pool.
    /// </summary>
    /// <remarks>
    /// <para>
    /// The node watches messages, key events, timers, jobs, workflow steps and the functions that they call,
    /// also after <c>ConfigureAwait(false)</c> and in <c>Task.Run</c>. It installs no scheduler or
    /// synchronization context. Calls over HTTP or from host code are watched only if the function has used
    /// its SQL transaction before. Work that suppresses the execution context is not watched.
    /// </para>
    /// <para>
    /// While a function sleeps, or waits for a lock, a task or synchronous I/O, the node raises the minimum
    /// of the thread pool. At the limit, the blocking functions share the threads equally.
    /// <c>Parallel.ForEach</c> with a blocking body gets many threads, so set <c>MaxDegreeOfParallelism</c>.
    /// </para>
    /// <para>
    /// Functions that compute share the processors. An event that computes for longer than 1, 4, 16 and so on
    /// seconds makes room for one more event each time.
    /// </para>
    /// <para>
    /// While 8 events of a key wait for the connection of their SQL transaction, the node starts no further
    /// event of that key. While 16 keys, or events without a key, are waiting, the node starts no event of
    /// the function. Commits and leases have their own connections.
    /// </para>
    /// <para>
    /// Events of WebAssembly functions instead share three quarters of <c>GuestThreadsMax</c>, by default 192
    /// threads, and about five per processor compute in turns. To run more, raise that setting and
    /// <c>WasmInstancesMax</c>.
    /// </para>
    /// <para>
    /// The pool cannot grow if the project sets <c>ThreadPoolMinThreads</c>, or with
    /// <c>UseWindowsThreadPool</c>, which is the default of native programs on Windows. The node then logs
    /// warning 2220. You can call <c>ThreadPool.SetMinThreads</c>.
    /// </para>
    /// </remarks>
    /// <value>Default: 1,024. From 1 to 8,192.</value>
    public int EventThreadsMax { get; set; } = 1_024;

    /// <summary>
    /// Maximum size in bytes of the temporary files of running WebAssembly functions, which are in memory.
    /// </summary>
    /// <value>
    /// 0 or more. Default: null, which limits the files of an app only by its share of the memory.
    /// </value>
    public long? WasmTempBytesMax { get; set; }

    /// <summary>Features of WebAssembly that guests may use in addition to the default ones.</summary>
    /// <remarks>
    /// An app that uses <c>GarbageCollection</c>, <c>Memory64</c>, <c>TailCalls</c>, <c>RelaxedSimd</c> or
    /// <c>WideArithmetic</c> is rejected unless the feature is listed here. Separate them with commas.
    /// </remarks>
    /// <value>Default: <see cref="Wasm.WasmFeatures.None"/>.</value>
    public Wasm.WasmFeatures WasmEnabledFeatures { get; set; }

    /// <summary>Features of WebAssembly that guests must not use. Apps that use one are rejected.</summary>
    /// <remarks>
    /// <c>Exceptions</c> and <c>MultipleMemories</c> are on unless they are listed here. This setting
    /// overrides <c>WasmEnabledFeatures</c>.
    /// </remarks>
    /// <value>Default: <see cref="Wasm.WasmFeatures.None"/>.</value>
    public Wasm.WasmFeatures WasmDisabledFeatures { get; set; }

    /// <summary>
    /// Maximum number of WebAssembly instances. The node reserves address space for all of them. Further
    /// calls are rejected with status 503.
    /// </summary>
    /// <value>Default: 1,000. From 1 to 10,000.</value>
    public int WasmInstancesMax { get; set; } = 1_000;

    /// <summary>
    /// Whether the node starts apps before their predicted calls, and adapts the time for which idle
    /// processes stay.
    /// </summary>
    /// <remarks>
    /// The test host never starts apps in advance. After three failed starts, health reports the app, and the
    /// node stops starting it in advance until a call has started it or a new version is deployed.
    /// </remarks>
    /// <value>Default: true.</value>
    public bool Prewarm { get; set; } = true;

    /// <summary>
    /// Maximum memory in bytes of the idle processes that the node keeps or starts for predicted calls.
    /// </summary>
    /// <remarks>
    /// The limit never rejects a call, and does not count child processes. Outside containers,
    /// <c>GCHeapHardLimit</c> can replace the machine's memory in the default. With a value, the limit omits
    /// only the processes that were called in the last 10 s, or within <c>Processes:IdleTimeout</c> if that
    /// is set.
    /// </remarks>
    /// <value>
    /// 1 or more. Default: null, which allows a quarter of the memory of the container or machine, in
    /// addition to the processes that were called in the last 5 minutes.
    /// </value>
    public long? WarmBytesMax { get; set; }

    /// <summary>
    /// Size limits for app packages. The limits apply to every source: the host's folders and zip
    /// files, HTTP uploads, <c>waverless deploy</c> and other nodes. Apps that are already deployed
    /// are not affected.
    /// </summary>
    /// <value>Default: <see cref="PackageLimits.Default"/>.</value>
    public PackageLimits Packages { get; set; } = new();

    /// <summary>Settings for apps that run as separate processes.</summary>
    public ProcessOptions Processes { get; } = new();

    /// <summary>
    /// File that lists the nodes of the cluster (see docs/guides/cluster.md). A relative path starts at
    /// the host's content root. The nodes can also be listed in the configuration section
    /// <c>Waverless:Nodes</c>. Without either, the node does not belong to a cluster.
    /// </summary>
    /// <remarks>
    /// <c>Waverless:Nodes</c> has the keys of the file, such as <c>Waverless:Nodes:2:Addr</c>. In the file,
    /// <c>loki: {addr}</c> sets the Loki server for logs. A host that configures no URL or port listens on
    /// the port of its node's <c>http</c>, on all addresses unless <c>http</c> has a loopback address.
    /// </remarks>
    /// <value>Default: null.</value>
    public string? ClusterFile { get; set; }

    /// <summary>Id of this host's node in the cluster.</summary>
    /// <value>
    /// Default: null. Required with <see cref="ClusterFile"/> or <c>Nodes</c>. At least 1.
    /// </value>
    public uint? NodeId { get; set; }

    /// <summary>
    /// Name of the cluster. The node does not communicate with nodes of clusters that have another
    /// name. Letters, digits, <c>-</c> and <c>.</c> are allowed.
    /// </summary>
    /// <value>Default: <c>waverless</c>.</value>
    public string ClusterName
    {
        get => ConfiguredClusterName ?? "waverless";
        set => ConfiguredClusterName = value;
    }

    /// <summary>The value of <see cref="ClusterName"/> if it was set. Otherwise null.</summary>
    internal string? ConfiguredClusterName { get; private set; }

    /// <summary>
    /// Folder that contains the cluster's certificates. A relative path starts at the folder of the
    /// cluster file, or at the host's content root if there is no cluster file.
    /// </summary>
    /// <remarks>
    /// The folder must contain either <c>authority.crt</c> and <c>node.pem</c>, or
    /// <c>authority.pem</c>. With <c>authority.pem</c>, the node creates its own certificate. If
    /// all nodes use loopback addresses, the authority is created automatically.
    /// </remarks>
    /// <value>Default: <c>waverless-certificates</c>.</value>
    public string CertificateFolder { get; set; } = "waverless-certificates";

    /// <summary>Transport protocol between nodes: <c>Quic</c>, <c>Tcp</c> or <c>Automatic</c>.</summary>
    /// <value>
    /// Default: <c>Automatic</c>, which uses QUIC to each node that can be reached over QUIC, and otherwise
    /// TCP with TLS.
    /// </value>
    public TransportKind Transport { get; set; } = TransportKind.Automatic;

    /// <summary>
    /// Factor for the times that a node waits for other nodes and for the database. Raise it on slow or
    /// throttled machines. Replacing a failed node then takes longer. Nodes may have different values.
    /// </summary>
    /// <remarks>
    /// Healthy starts, stops and handovers take no longer. The timeouts of functions and the leases of locks
    /// and named limits stay the same.
    /// </remarks>
    /// <value>Default: 1. From 1 to 30.</value>
    public int DeadlineScale { get; set; } = 1;

    /// <summary>
    /// Time without a response after which the connection to another node is closed, and its calls fail.
    /// Use the same value on all nodes.
    /// </summary>
    /// <value>Default: 2 s times <see cref="DeadlineScale"/>. From 1 s to 1 min.</value>
    public TimeSpan PeerTimeout
    {
        get => ConfiguredPeerTimeout ?? Deadlines.PeerTimeout;
        set => ConfiguredPeerTimeout = value;
    }

    /// <summary>Null unless <see cref="PeerTimeout"/> was set.</summary>
    internal TimeSpan? ConfiguredPeerTimeout { get; private set; }

    internal ClusterDeadlines Deadlines => new(DeadlineScale);

    /// <summary>Scheduler that selects the node for functions that can run on any node.</summary>
    /// <value>Default: <c>adaptive</c>. See <see cref="SchedulerNames"/>.</value>
    public string Scheduler { get; set; } = SchedulerNames.Adaptive;

    /// <summary>
    /// TCP port on which this node accepts new nodes that have a join token. The port is opened
    /// when the node issues its first token. Only a node that has the private key of the cluster's
    /// authority can issue tokens (see docs/guides/cluster.md).
    /// </summary>
    /// <value>
    /// Default: null, which means the node's cluster port plus 2. From 1 to 65,535.
    /// </value>
    public int? JoinPort { get; set; }

    /// <summary>
    /// Whether this node also uses TLS 1.2 with nodes that have no TLS 1.3: those on macOS, Windows 10 and
    /// Windows Server before 2022. Nodes on these platforms use TLS 1.2 without this setting.
    /// </summary>
    /// <value>Default: false.</value>
    public bool AllowTls12 { get; set; }

    /// <summary>
    /// Whether the node serves requests even if its data folder lacks data that the cluster expects.
    /// This happens if the folder is empty, is an old copy, or belongs to another cluster. If true,
    /// the missing data is lost permanently. Set the option for one start and remove it afterwards
    /// (see docs/guides/cluster.md).
    /// </summary>
    /// <value>Default: false. The node then serves none of its data and reports the reason.</value>
    public bool AcceptDataLoss { get; set; }

    /// <summary>Settings for joining a cluster. Null if the configuration has none.</summary>
    internal IConfigurationSection? Join { get; set; }

    /// <summary>Nodes of the cluster. Null if the configuration does not list them.</summary>
    internal IConfigurationSection? Nodes { get; set; }

    /// <summary>Named limits. Null if the host declares none.</summary>
    internal HostLimits? Limits { get; set; }

    /// <summary>Name of a setting that only <c>UsePostgres</c> reads. Null if none has a value.</summary>
    internal string? PostgresSetting { get; set; }

    /// <summary>Whether the host has chosen memory or a database, so that it needs no data folder.</summary>
    internal bool IsFolderOptional { get; set; }

    /// <summary>Returns whether neither a setting nor code has assigned <see cref="DataFolder"/>.</summary>
    internal bool HasUnnamedFolder() => ReferenceEquals(DataFolder, UnnamedFolder);

    /// <summary>Keeps all data in memory.</summary>
    internal void UseMemory()
    {
        DataFolder = null;
        IsFolderOptional = true;
    }

    /// <summary>Returns the sections that were read. The binder would reject such a property.</summary>
    internal IReadOnlyList<IConfiguration> ListSections() => _sections;

    /// <summary>Removes the settings that connect the node to a cluster or a data folder.</summary>
    internal void MakeStandalone()
    {
        UseMemory();
        PostgresSetting = null;
        (ClusterFile, NodeId) = (null, null);
        (Nodes, Join, JoinPort) = (null, null, null);
    }

    /// <summary>Reads the settings from a section of the configuration.</summary>
    internal void Read(IConfiguration section)
    {
        if (!section.GetChildren().Any())
        {
            return;
        }

        _sections.Add(section);
        PostgresSetting ??= section
            .GetSection("Postgres")
            .AsEnumerable()
            .Where(one => !string.IsNullOrWhiteSpace(one.Value))
            .Select(one => one.Key)
            .Min(StringComparer.Ordinal);
        var peerTimeout = ConfiguredPeerTimeout;
        SettingsCheck.Shape.Normalize(section).Bind(this);
        if (string.IsNullOrEmpty(section[nameof(PeerTimeout)]))
        {
            // The binder also assigns the current value to a property without a setting.
            ConfiguredPeerTimeout = peerTimeout;
        }

        foreach (var (key, weight) in ReadNestedWeights(section))
        {
            if (weight is not null)
            {
                FairnessWeights[key] = weight.Value;
            }
        }

        Packages = Read(section.GetSection(nameof(Packages)), Packages);
        var nodes = section.GetSection(NodesSection);
        if (nodes.Exists())
        {
            Nodes = nodes;
        }

        foreach (var limit in section.GetSection(HostLimits.Section).GetChildren())
        {
            (Limits ??= new()).Configured.Add(limit);
        }

        var join = section.GetSection(JoinSection);
        if (join.Exists())
        {
            Join = join;
        }
    }

    /// <summary>
    /// Reads the weights of keys with a colon, which the binder skips. An invalid weight is null.
    /// </summary>
    internal static IEnumerable<(string Key, double? Weight)> ReadNestedWeights(
        IConfiguration section
    ) =>
        section
            .GetSection(nameof(FairnessWeights))
            .AsEnumerable(makePathsRelative: true)
            .Where(one =>
                one.Key.Contains(':', StringComparison.Ordinal) && one.Value is { Length: > 0 }
            )
            .Select(one => (one.Key, ParseWeight(one.Value)));

    private static double? ParseWeight(string? text) =>
        double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out var weight)
        && weight is >= Flow.FlowRules.WeightMin and <= Flow.FlowRules.WeightMax
            ? weight
            : null;

    /// <summary>
    /// Reads the package limits, because the configuration binder does not set init-only
    /// properties.
    /// </summary>
    private static PackageLimits Read(IConfigurationSection section, PackageLimits limits) =>
        limits with
        {
            ArchiveBytesMax = section.GetValue("ArchiveBytesMax", limits.ArchiveBytesMax),
            TotalBytesMax = section.GetValue("TotalBytesMax", limits.TotalBytesMax),
            FileBytesMax = section.GetValue("FileBytesMax", limits.FileBytesMax),
            EntriesMax = section.GetValue("EntriesMax", limits.EntriesMax),
            RatioMax = section.GetValue("RatioMax", limits.RatioMax),
        };
}
