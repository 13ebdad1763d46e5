namespace Waverless.Hosting.Api;

/// <summary>The sizes of a node's store.</summary>
internal sealed record StoreInfo(
    long TableBytes,
    long LogBytes,
    long MemoryBytes,
    long? FreeDiskBytes,
    PartitionSizeInfo[] Partitions
);

/// <param name="Events">Sizes by the state of the events.</param>
internal sealed record PartitionSizeInfo(
    string App,
    int Partition,
    SizeInfo Keys,
    Dictionary<string, SizeInfo> Events,
    SizeInfo ChangeLog,
    ulong Revision
);

internal sealed record PartitionList(PartitionLoadInfo[] Partitions, string? Next)
    : MergedResponse,
        IPage;

/// <summary>The size of a partition, and its load in the last minute on all nodes.</summary>
/// <param name="Id">Text by which lists are sorted.</param>
/// <param name="Node">The owner. Missing if it did not respond.</param>
/// <param name="Bytes">
/// Approximate size in the owner's store. Missing if the store does not report it.
/// </param>
/// <param name="Waiting">Number of waiting events in the owner's memory.</param>
/// <param name="RatePerSecond">Invocations that have ended.</param>
/// <param name="Running">Mean number of invocations that were running.</param>
internal sealed record PartitionLoadInfo(
    string Id,
    string App,
    int Partition,
    uint? Node,
    long? Bytes,
    long Waiting,
    double RatePerSecond,
    double Running
);

internal sealed record SizeInfo(long Count, long Bytes, bool Exact);

internal sealed record IntegrityInfo(
    bool Sound,
    int Partitions,
    long Records,
    long Bytes,
    long DefectCount,
    string[] Defects
);

internal sealed record BackupInfo(
    string Name,
    string Folder,
    Timestamp Created,
    uint Incarnation,
    int Files,
    long Bytes,
    BackupPartitionInfo[] Partitions
);

internal sealed record BackupPartitionInfo(string App, int Partition, ulong Revision);
