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
    private readonly bool _reachesOtherApps;
    private SensitiveFields? _sensitive;

    public DeployedFunction(DeployedApp app, FunctionManifest manifest, int index, Gate gate)
    {
        App = app;
        Manifest = manifest;
        Index = index;
        Gate = gate;
        Address = new FunctionAddress(app.Manifest.Name, manifest.Name);
        Utf8Address = Encoding.UTF8.GetBytes(Address.ToString());
        Capabilities = CapabilitySet.Create(app.Manifest, manifest, app.FindManifest);
        Statistics = new FunctionStatistics(app.Time);
        Sampler = new HistorySampler(app.Time.TimestampFrequency);
        _sensitive = SensitiveFields.Of(manifest.Sensitive);
        _reachesOtherApps = manifest.Kvs.Any(grant => grant.Pattern.App is not null);
        Affinity = new AffinityFilter(Address, manifest.Affinity);
        IsDirect = app.Loaded.Traits.ServesHttp && manifest.IsDirect;
        Commit = DirectRules.CommitOf(manifest, app.Loaded.Traits);
        IsStateless =
            manifest is { Timer: null, Messages: false }
            && manifest.Kvs.IsEmpty
            && manifest.Triggers.IsEmpty
            && manifest.Sends.IsEmpty;
    }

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

    public Gate Gate { get; }

    public FunctionStatistics Statistics { get; }

    /// <summary>Selects the successful invocations that are stored in the history.</summary>
    public HistorySampler Sampler { get; }

    /// <summary>
    /// Fields whose values must not be stored in the history. Null if there are none.
    /// </summary>
    public SensitiveFields? Sensitive => Volatile.Read(ref _sensitive);

    /// <summary>
    /// Decides whether to include the value of the triggering key when an event is sent to another
    /// node to run there.
    /// </summary>
    public ValuePrefetchPolicy ValuePrefetch { get; } = new();

    /// <summary>Selects the cluster nodes that may run the function.</summary>
    public AffinityFilter Affinity { get; }

    /// <summary>Recorded run times and data sizes. Null if nothing was recorded yet.</summary>
    public FunctionProfile? Profile { get; set; }

    /// <summary>Counters for the function's invocations. Null if nothing was counted yet.</summary>
    public FunctionRuns? Runs { get; set; }

    /// <summary>Metric labels of the function. Null if nothing was measured yet.</summary>
    public FunctionLabels? Labels { get; set; }

    /// <summary>Properties of the function that schedulers use to select a node.</summary>
    public FunctionCharacter Character =>
        (Profile?.Current.Means ?? default) with
        {
            IsStateless = IsStateless,
        };

    public CommitMode Commit { get; }

    /// <summary>
    /// Whether the app's own HTTP server handles some of the function's HTTP requests.
    /// </summary>
    public bool IsDirect { get; }

    /// <summary>
    /// Whether the function uses no keys, messages or timers and is started only by calls. Any node
    /// can run such a function.
    /// </summary>
    public bool IsStateless { get; }

    /// <summary>
    /// Whether the function has requested a database transaction. Its events then run on the owner
    /// of their partition.
    /// </summary>
    public bool UsesTransaction { get; set; }

    /// <summary>Adds sensitive fields that the manifest does not declare. Thread-safe.</summary>
    public void AddSensitive(ImmutableArray<string> names) =>
        ImmutableInterlocked.Update(ref _sensitive, SensitiveFields.Union, names);

    /// <summary>
    /// Updates <see cref="Capabilities"/> from the keys that other apps share. Called after each
    /// change of the catalog.
    /// </summary>
    public void RefreshShares()
    {
        if (_reachesOtherApps)
        {
            Capabilities = CapabilitySet.Create(App.Manifest, Manifest, App.FindManifest);
        }
    }
}
