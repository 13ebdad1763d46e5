using System.Collections.Immutable;
using System.Text;
using Waverless.Concurrency;
using Waverless.Diagnostics;
using Waverless.Diagnostics.Runs;
using Waverless.Events;
using Waverless.History;
using Waverless.Invocations;
using Waverless.Scheduling;
using Waverless.Scheduling.Characters;

namespace Waverless.Apps;

/// <summary>A function of a deployed app, with the objects that its invocations need.</summary>
internal sealed class DeployedFunction
{
    private IFunctionThreads? _threads;

    private readonly bool _reachesOtherApps;
    private SensitiveFields? _sensitive;

    public DeployedFunction(DeployedApp app, FunctionManifest manifest, int index, Gate gate)
    {
        App = app;
        Manifest = manifest;
        Index = index;
        Gate = gate;
        Statistics = new(app.Time);
        Sampler = new(app.Time.TimestampFrequency);
        Address = new FunctionAddress(app.Manifest.Name, manifest.Name);
        Utf8Address = Encoding.UTF8.GetBytes(Address.ToString());
        Capabilities = CapabilitySet.Create(app.Manifest, manifest, app.FindManifest);
        _sensitive = SensitiveFields.Of(manifest.Sensitive);
        _reachesOtherApps = manifest.Kvs.Any(grant => grant.Pattern.App is not null);
        IsDirect = app.Traits.ServesHttp && manifest.IsDirect;
        Commit = DirectRules.CommitOf(manifest, app.Traits);
        IsStateless =
            manifest is { Timer: null, Messages: false, PartitionBy: null }
            && manifest.Kvs.IsEmpty
            && manifest.Triggers.IsEmpty
            && manifest.Sends.IsEmpty;
        if (app.Manifest.HasTenants)
        {
            NeedsFirstPartition = WritesUnpartitioned = manifest.SpansTenants;
        }
        else if (app.Manifest.IsKeyed && manifest.PartitionBy is null)
        {
            var rules = KeyPartitioner.RulesOf(app.Manifest);
            var written = manifest.WrittenPatterns.ToList();
            WritesUnpartitioned = written.Exists(pattern =>
                !rules.Any(rule => rule.Covers(pattern))
            );
            NeedsFirstPartition =
                WritesUnpartitioned && !rules.Any(rule => written.Exists(rule.Pattern.Intersects));
        }
    }

    /// <summary>The plugins that apply to the function. Set by the constructor of its app.</summary>
    public Plugins Plan { get; set; } = null!;

    /// <summary>Names that the partition key can have. An inherited key can be any key of the app.</summary>
    public string[] KeyNames =>
        field ??= Manifest.PartitionBy is { } own
            ? [own.Placeholder]
            :
            [
                .. App
                    .Manifest.Functions.Select(one => one.PartitionBy?.Placeholder)
                    .OfType<string>()
                    .Union(
                        App.Manifest.EntityKeys.Select(key => key.Name),
                        StringComparer.OrdinalIgnoreCase
                    ),
            ];

    /// <summary>The places in a payload where the app's other declarations expect a key.</summary>
    /// <remarks>Only their names apply, because another function can take its whole payload.</remarks>
    public IEnumerable<PartitionKeySource> ImpliedKeySources =>
        NeedsFirstPartition
            ? []
            : App
                .Manifest.Functions.Select(one => one.PartitionBy?.Name)
                .OfType<string>()
                .Concat(
                    App.Manifest.EntityKeys.OrderByDescending(key =>
                            Manifest.Kvs.Any(grant => grant.Pattern.Equals(key.Pattern))
                        )
                        .Select(key => key.Name)
                )
                .Distinct(StringComparer.OrdinalIgnoreCase)
                .Select(name => new PartitionKeySource(name));

    /// <summary>Returns whether two functions belong to one app, and their keys have one name.</summary>
    public bool HasKeyKindOf(DeployedFunction other) =>
        Address.App == other.Address.App
        && KeyNames.Union(other.KeyNames, StringComparer.OrdinalIgnoreCase).Count() == 1;

    public DeployedApp App { get; }

    public FunctionManifest Manifest { get; }

    public int Index { get; }

    public FunctionAddress Address { get; }

    /// <summary>UTF-8 form of the address, as stored in the change log.</summary>
    public byte[] Utf8Address { get; }

    /// <summary>
    /// The function's permissions for keys, including the keys that other apps currently share.
    /// </summary>
    public CapabilitySet Capabilities { get; private set; }

    /// <summary>Recent run times, which decide on the thread for the function.</summary>
    public FunctionStatistics Statistics { get; }

    public FailureStreak Failures { get; } = new();

    public HistorySampler Sampler { get; }

    public ValuePrefetchPolicy ValuePrefetch => field ??= new();

    public AffinityFilter Affinity => field ??= new(Address, Manifest.Affinity);

    /// <summary>Metric labels of the function. Null if nothing was measured yet.</summary>
    public FunctionLabels? Labels { get; set; }

    /// <summary>Counters for the function's invocations. Null if nothing was counted yet.</summary>
    public FunctionRuns? Runs { get; set; }

    /// <summary>Recorded run times and data sizes. Null if nothing was recorded yet.</summary>
    public FunctionProfile? Profile { get; set; }

    /// <summary>Properties of the function that schedulers use to select a node.</summary>
    public FunctionCharacter Character =>
        (Profile?.Current.Means ?? default) with
        {
            IsStateless = IsStateless,
        };

    /// <summary>The functions that this function starts. Null if the node has no app to warm.</summary>
    public FunctionRelations? Relations { get; set; }

    public Gate Gate { get; }

    /// <summary>
    /// Fields whose values must not be stored in the history. Null if there are none.
    /// </summary>
    public SensitiveFields? Sensitive => Volatile.Read(ref _sensitive);

    /// <summary>The sensitive fields that only the runs on this node have shown.</summary>
    public IEnumerable<string> UndeclaredSensitive =>
        Sensitive?.Names.Except(Manifest.Sensitive) ?? [];

    public CommitMode Commit { get; }

    /// <summary>
    /// Whether the app's own HTTP server handles some of the function's HTTP requests.
    /// </summary>
    public bool IsDirect { get; }

    /// <summary>
    /// Whether the function uses no keys, messages or timers, declares no partition key and is started
    /// only by calls. Any node can run such a function.
    /// </summary>
    public bool IsStateless { get; }

    /// <summary>
    /// Whether the function of a keyed app writes only keys without a partition key. Such a function
    /// inherits no key, and runs in partition 0.
    /// </summary>
    public bool NeedsFirstPartition { get; }

    /// <summary>
    /// Whether the function of a keyed app writes some keys without a partition key. Its invocations
    /// without a key must run in partition 0.
    /// </summary>
    public bool WritesUnpartitioned { get; }

    /// <summary>
    /// Whether the function has requested a database transaction. Its events then run on the owner
    /// of their partition.
    /// </summary>
    public bool HasExternalTransaction { get; set; }

    /// <summary>Whether the last run did not request its transaction before its first wait.</summary>
    public bool ConnectsLate { get; set; }

    /// <summary>Tracks the pool threads that the function occupies. Null before its first event.</summary>
    public IFunctionThreads? Threads => _threads;

    /// <summary>Creates <see cref="Threads"/> unless it exists or the factory is null.</summary>
    public IFunctionThreads? EnsureThreads(Func<TimeSpan, IFunctionThreads>? create)
    {
        if (_threads is null && create is not null)
        {
            Interlocked.CompareExchange(ref _threads, create(Manifest.Limits.Timeout), null);
        }

        return _threads;
    }

    /// <summary>Adds sensitive fields that the manifest does not declare. Thread-safe.</summary>
    public void AddSensitive(ImmutableArray<string> names) =>
        ImmutableInterlocked.Update(ref _sensitive, SensitiveFields.Union, names);

    /// <summary>
    /// Updates <see cref="Capabilities"/> from the keys that other apps share. Called after each
    /// change of those apps.
    /// </summary>
    public void RefreshShares()
    {
        if (_reachesOtherApps)
        {
            Capabilities = CapabilitySet.Create(App.Manifest, Manifest, App.FindManifest);
        }
    }
}
