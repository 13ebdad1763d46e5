namespace Waverless.Maintenance;

/// <summary>Number and size of records, counted or estimated.</summary>
/// <param name="Count">Number of records.</param>
/// <param name="Bytes">
/// Size of keys and values in bytes, before compression. An estimate is based on file sizes.
/// </param>
/// <param name="IsExact">
/// True if all records were counted. Records beyond <see cref="CountedMax"/> are estimated from
/// file sizes and the average record size. An estimate can be off by 10%, or by more after many
/// recent updates or deletions.
/// </param>
public readonly record struct SizeEstimate(long Count, long Bytes, bool IsExact)
{
    /// <summary>
    /// Maximum number of records that are counted exactly. Further records are estimated.
    /// </summary>
    public const int CountedMax = 10_000;
}
