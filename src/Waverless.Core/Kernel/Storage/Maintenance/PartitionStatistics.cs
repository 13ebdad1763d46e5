using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Maintenance;

/// <summary>Sizes of a partition.</summary>
/// <param name="Id">Id of the partition.</param>
/// <param name="Keys">
/// Number of the app's keys, and size of its keys, values and blobs. If the app has ever had a quota,
/// the numbers are exact.
/// </param>
/// <param name="Events">
/// Number and size of event records by state. States without events are omitted.
/// </param>
/// <param name="ChangeLog">Size of the change log, which watches read.</param>
public sealed record PartitionStatistics(
    PartitionId Id,
    SizeEstimate Keys,
    IReadOnlyDictionary<EventState, SizeEstimate> Events,
    ChangeLogStatistics ChangeLog
);

/// <summary>Size of a partition's change log.</summary>
/// <param name="First">Number of the oldest revision in the log. 0 if the log is empty.</param>
/// <param name="Last">Number of the newest revision. 0 if there is no commit.</param>
/// <param name="Size">Number and size of the records. Each commit has one record.</param>
public readonly record struct ChangeLogStatistics(ulong First, ulong Last, SizeEstimate Size);
