using System.Collections.Immutable;
using Waverless.Binary;

namespace Waverless.Cluster;

/// <summary>
/// The apps with warm instances on a node, and the number of these instances. Immutable. A lookup
/// takes a few nanoseconds and does not allocate.
/// </summary>
public sealed class WarmApps
{
    /// <summary>
    /// Maximum number of apps in one report. The apps with the fewest instances are omitted.
    /// </summary>
    public const int AppsMax = 256;

    /// <summary>
    /// Mask for the upper 32 bits of the hash of an app's name. Nodes report only these bits to
    /// identify an app.
    /// </summary>
    private const ulong HashBits = 0xFFFF_FFFF_0000_0000;

    private readonly ulong[] _hashes;
    private readonly int[] _instances;
    private readonly ulong _bloom;

    private WarmApps(ulong[] hashes, int[] instances)
    {
        _hashes = hashes;
        _instances = instances;
        foreach (var hash in hashes)
        {
            _bloom |= 1UL << (int)(hash >> 58);
        }
    }

    /// <summary>An instance without warm apps.</summary>
    public static WarmApps None { get; } = new([], []);

    /// <summary>Number of warm apps.</summary>
    public int Count => _hashes.Length;

    /// <summary>
    /// Creates an instance from apps and their instance counts. Apps with a count of 0 are ignored.
    /// </summary>
    public static WarmApps Create(IEnumerable<KeyValuePair<string, int>> apps)
    {
        ArgumentNullException.ThrowIfNull(apps);
        var kept = apps.Where(app => app.Value > 0)
            .OrderByDescending(app => app.Value)
            .ThenBy(app => app.Key, StringComparer.Ordinal)
            .Take(AppsMax)
            .Select(app => (HashOf(app.Key), app.Value));
        return OfHashes(kept);
    }

    /// <summary>
    /// Creates an instance from app hashes and instance counts. Only the upper 32 bits of each hash
    /// are used.
    /// </summary>
    internal static WarmApps OfHashes(IEnumerable<(ulong Hash, int Instances)> apps)
    {
        var kept = apps.Where(app => app.Instances > 0)
            .Select(app => (Hash: app.Hash & HashBits, app.Instances))
            .DistinctBy(app => app.Hash)
            .Take(AppsMax)
            .OrderBy(app => app.Hash)
            .ToImmutableArray();
        return kept.IsEmpty
            ? None
            : new([.. kept.Select(app => app.Hash)], [.. kept.Select(app => app.Instances)]);
    }

    /// <summary>
    /// Returns the hashes and instance counts of the apps with the most instances.
    /// </summary>
    internal ImmutableArray<(ulong Hash, int Instances)> Top(int count) =>
        [
            .. _hashes
                .Zip(_instances)
                .OrderByDescending(app => app.Second)
                .ThenBy(app => app.First)
                .Take(count),
        ];

    /// <summary>
    /// Returns the number of warm instances of an app. 0 means that its next call is a cold start.
    /// </summary>
    public int InstancesOf(string app)
    {
        ArgumentNullException.ThrowIfNull(app);
        return InstancesOf(HashOf(app));
    }

    internal static ulong HashOf(string app) => FrozenHash.Of(app);

    /// <summary>
    /// Returns the number of warm instances of an app. Takes the hash of the app's name, so that
    /// callers can compute the hash once for all nodes.
    /// </summary>
    internal int InstancesOf(ulong hash)
    {
        if ((_bloom & (1UL << (int)(hash >> 58))) == 0)
        {
            return 0;
        }

        var index = Array.BinarySearch(_hashes, hash & HashBits);
        return index < 0 ? 0 : _instances[index];
    }
}
