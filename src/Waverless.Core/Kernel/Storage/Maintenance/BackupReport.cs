using Waverless.Kv;

namespace Waverless.Maintenance;

/// <summary>Describes the content of a backup.</summary>
/// <param name="Folder">Folder of the backup.</param>
/// <param name="CreatedUtc">Time at which the content of the backup was captured.</param>
/// <param name="Incarnation">Incarnation of the store that was copied.</param>
/// <param name="Files">Number of files, without the manifest.</param>
/// <param name="Bytes">Total size of these files in bytes.</param>
/// <param name="Partitions">All partitions with their newest revisions.</param>
public sealed record BackupReport(
    string Folder,
    DateTimeOffset CreatedUtc,
    uint Incarnation,
    int Files,
    long Bytes,
    IReadOnlyList<BackupPartition> Partitions
);

/// <summary>A partition in a backup.</summary>
/// <param name="Id">Id of the partition.</param>
/// <param name="Revision">Revision number of the partition's newest commit in the backup.</param>
public readonly record struct BackupPartition(PartitionId Id, ulong Revision);
