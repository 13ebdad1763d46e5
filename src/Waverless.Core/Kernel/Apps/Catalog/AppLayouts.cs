using Waverless.Kv;

namespace Waverless.Apps;

/// <summary>The layouts of an app at one moment.</summary>
/// <param name="Declared">See <see cref="DeployedApp.Declared"/>.</param>
/// <param name="Stored">See <see cref="DeployedApp.Partitions"/>.</param>
internal readonly record struct AppLayouts(KeyPartitioner Declared, KeyPartitioner Stored)
{
    /// <summary>The argument <c>partition</c> of a caller that names no partition.</summary>
    public const int WholeApp = -1;

    private static readonly KeyPartitioner Single = new(1, []) { Epoch = PartitionId.PlainEpoch };

    /// <summary>Whether the code or the stored data has partition keys.</summary>
    public bool IsKeyed => Declared.IsKeyed || Stored.IsKeyed;

    /// <summary>Whether the keys of a range must be collected from the partitions.</summary>
    public bool IsSpread => IsKeyed || Stored is { Count: > 1, Rules.IsEmpty: false };

    /// <summary>Returns the partition that an optional argument selects. Null for all partitions.</summary>
    /// <remarks>A decorator of the store passes 0 for an omitted argument.</remarks>
    /// <exception cref="ArgumentException">The app is keyed, and the argument names a partition.</exception>
    public int? SelectedBy(int partition) =>
        partition switch
        {
            WholeApp => null,
            _ when !IsKeyed => partition,
            0 => null,
            _ => throw new ArgumentException(
                $"App '{Declared.App}' has partition keys, so this method covers all its partitions. Omit "
                    + "'partition', or scan one partition with KvScan.Partition.",
                nameof(partition)
            ),
        };

    /// <summary>Returns the layouts of an app. An app that is not deployed has one partition.</summary>
    public static AppLayouts Of(DeployedApp? app) =>
        new(app?.Declared ?? Single, app?.Partitions ?? Single);

    /// <inheritdoc cref="Of(DeployedApp)"/>
    public static AppLayouts Of(CatalogSnapshot catalog, string app) =>
        Of(catalog.Apps.TryGetValue(app, out var deployed) ? deployed : null);
}
