using Waverless.Apps;

namespace Waverless.Kv;

/// <summary>A store of a node, which gives access to the single partitions of its app.</summary>
internal interface IPartitionedStore : IKvStore
{
    /// <summary>The current layouts of the app. Valid once the node is ready.</summary>
    AppLayouts Layouts { get; }

    /// <summary>The app's gate while its layout is changing. Otherwise null.</summary>
    LayoutGate? ChangingGate { get; }

    /// <summary>Waits until the node is ready, and returns <see cref="Layouts"/>.</summary>
    ValueTask<AppLayouts> GetLayoutsAsync(CancellationToken ct);

    /// <summary>Returns a partition. Its operations fail after the layout has been replaced.</summary>
    IStorePartition Open(KeyPartitioner layout, int number, CancellationToken ct);
}

/// <summary>One partition of an app, for host code.</summary>
internal interface IStorePartition
{
    /// <summary>Reads a key. Null if the partition does not contain the key.</summary>
    ValueTask<KvEntry?> GetAsync(KvKey key);

    /// <inheritdoc cref="OwnedScan.ReadAsync"/>
    ValueTask<KvPage> ScanAsync(KvRange range);

    /// <summary>Commits a batch without starting functions.</summary>
    ValueTask<CommitResult> CommitQuietlyAsync(KvBatch batch);
}
