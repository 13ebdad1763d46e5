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
