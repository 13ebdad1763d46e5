using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>The manifest of an app: its functions and settings. Immutable.</summary>
public sealed record AppManifest
{
    /// <summary>Maximum number of partitions per app.</summary>
    public const int PartitionsMax = 256;

    /// <summary>Maximum number of functions per app.</summary>
    public const int FunctionsMax = 1_024;

    /// <summary>The app's name.</summary>
    public required string Name { get; init; }

    /// <summary>The app's functions in manifest order. Function names are unique.</summary>
    public required ImmutableArray<FunctionManifest> Functions { get; init; }

    /// <summary>
    /// Name of the function that handles requests to <c>/{app}</c>. Null if there is none.
    /// </summary>
    public string? DefaultFunction { get; init; }

    /// <summary>Keys that other apps may use.</summary>
    public ImmutableArray<AppShare> Shares { get; init; } = [];

    /// <summary>
    /// Default limits of the app's functions. The concurrency and queue limits also apply to the
    /// whole app.
    /// </summary>
    public FunctionLimits Limits { get; init; } = FunctionLimits.Default;

    /// <summary>
    /// Number of partitions that store the app's data, from 1 to 256. Default: 1.
    /// </summary>
    public int Partitions { get; init; } = 1;

    /// <summary>
    /// Whether the app's code declares a partition key. Invocations then pass their key on to the work
    /// that they start, and can write only data of that key.
    /// </summary>
    internal bool IsKeyed { get; init; }

    /// <summary>Null unless the partition key of the app is the tenant.</summary>
    internal AppTenancy? Tenancy { get; init; }

    /// <summary>Whether the partition key of the app's work and keys is their tenant.</summary>
    internal bool HasTenants => Tenancy is not null;

    /// <summary>Partition rules in addition to the rules of the functions' keys.</summary>
    internal ImmutableArray<PartitionRule> Rules { get; init; } = [];

    /// <summary>The partitioned entity types that the functions use, with the names of their keys.</summary>
    internal ImmutableArray<(
        KeyPattern Pattern,
        string Name,
        Type Type
    )> EntityKeys { get; init; } = [];

    /// <summary>The type of all partition keys of the app. Null if a key can be plain text.</summary>
    internal Type? KeyType { get; init; }

    /// <summary>The type that entities give to all keys of an app without tenants, or null.</summary>
    /// <remarks>Records of earlier releases can have any spelling of such a key.</remarks>
    internal Type? InferredKeyType { get; init; }

    /// <summary>Returns the standard spelling of a stored partition key.</summary>
    internal string StandardKey(string key) =>
        PartitionKeySource.Respell(key, KeyType ?? InferredKeyType);

    /// <summary>Returns the key that work had in earlier releases. Null if that is the same key.</summary>
    /// <param name="key">Partition key of the work, in normal form. Null if it has none.</param>
    /// <param name="sent">Keys that the sender has written, in normal form.</param>
    internal string? OtherSpelling(string? key, params ReadOnlySpan<string?> sent)
    {
        if (key is null || InferredKeyType is null)
        {
            return null;
        }

        foreach (var one in sent)
        {
            if (one is not null && one != key && StandardKey(one) == key)
            {
                return one;
            }
        }

        return StandardKey(key) is var standard && standard != key ? standard : null;
    }

    /// <summary>Returns the normal form of any spelling of a partition key.</summary>
    internal string EncodeKey(string text) =>
        Kv.PartitionKeyText.Encode(PartitionKeyPlace.Respell(text, KeyType));

    /// <summary>Whether the app consists of .NET functions that the host has added.</summary>
    internal bool IsManaged { get; init; }

    /// <summary>Whether a release before 2.0.0 has stored this version.</summary>
    /// <remarks>Such a version needs no declaration of its calls, its CGI output or its buckets.</remarks>
    internal bool IsEarlierUpload { get; init; }

    /// <summary>Set when a node loads the app. Null unless the host confines the app.</summary>
    internal Confinement? Confinement { get; init; }

    /// <summary>Set when a node loads the app. Null unless the app is confined or a script.</summary>
    internal AppBoundary? Boundary { get; init; }

    /// <summary>The manifest without the node's additions, for runtimes. Null if there are none.</summary>
    internal AppManifest? Unexpanded { get; init; }

    /// <summary>Limits that the app declares for its own functions.</summary>
    internal ImmutableArray<AppLimit> NamedLimits { get; init; } = [];

    /// <summary>Null if each instance of a WebAssembly app runs its own initialization.</summary>
    internal SnapshotSettings? Snapshot { get; init; }

    /// <summary>How long a deployment waits for this version's cascades. Null if it does not wait.</summary>
    internal TimeSpan? Drain { get; init; }

    /// <summary>Storage quota of the app. Null if only the node's limits apply.</summary>
    public AppQuota? Quota { get; init; }

    /// <summary>Quota in bytes for the output of jobs and workflows. Null if unlimited.</summary>
    internal long? OutputQuota { get; init; }

    /// <summary>
    /// Name of the scheduler that selects the nodes for the app's functions. Null if the app uses
    /// the cluster's default scheduler.
    /// </summary>
    public string? Scheduler { get; init; }

    /// <summary>Returns the function with the given name, or null if there is none.</summary>
    public FunctionManifest? Find(string function)
    {
        foreach (var candidate in Functions)
        {
            if (string.Equals(candidate.Name, function, StringComparison.Ordinal))
            {
                return candidate;
            }
        }

        return null;
    }
}

/// <summary>The manifest key <c>snapshot</c>.</summary>
/// <param name="WarmUp">An export to call, or a path to request, before the snapshot. Null for none.</param>
internal sealed record SnapshotSettings(string? WarmUp);
