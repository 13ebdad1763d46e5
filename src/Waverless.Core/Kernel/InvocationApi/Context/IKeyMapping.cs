using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;

namespace Waverless.Invocations;

/// <summary>Gives runs their own names for stored keys, also for the keys of other apps.</summary>
internal interface IKeyMapping : IPlugin
{
    /// <summary>Returns a run's view of an app. Null if the app's keys are stored as named.</summary>
    /// <param name="catalog">Deployed apps.</param>
    /// <param name="app">App of the keys, which need not be deployed.</param>
    /// <param name="call">The running invocation.</param>
    /// <param name="ambient">Context of the run's code. Null for a guest.</param>
    IKeyView? ViewOf(CatalogSnapshot catalog, string app, Invocation call, AmbientContext? ambient);
}

/// <summary>Reads the stored keys in a range that have a partition key, or that have none.</summary>
internal delegate ValueTask<KvPage> StoredScan(
    PartitionId partition,
    string? partitionKey,
    KvRange range
);

/// <summary>The keys of one app as one caller names them. Throws for forbidden keys.</summary>
internal interface IKeyView
{
    /// <summary>A caller that works across tenants scans the stored keys directly.</summary>
    AmbientTenant Caller { get; }

    KvKey ToStored(KvKey key, bool isWrite, bool maintainsIndexes);

    /// <summary>Locates the caller's copy of a key that each partition has. Null for its home.</summary>
    PartitionId? FindPartition(ReadOnlySpan<byte> stored);

    /// <summary>Checks a range that the caller scans directly.</summary>
    void DemandVisible(KvRange range);

    /// <summary>Reads a page under the caller's names.</summary>
    /// <param name="range">The range as the caller names it.</param>
    /// <param name="limits">Limits of a page.</param>
    /// <param name="isOfPartition">Whether the platform scans a partition, and filters the page.</param>
    /// <param name="scan">Reads the stored keys.</param>
    ValueTask<KvPage> ScanAsync(
        KvRange range,
        KvLimits limits,
        bool isOfPartition,
        StoredScan scan
    );
}
