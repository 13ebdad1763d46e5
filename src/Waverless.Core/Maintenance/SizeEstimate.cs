namespace Waverless.Maintenance;

/// <summary>Number and size of records, counted or estimated.</summary>
/// <param name="Count">Number of records.</param>
/// <param name="Bytes">
/// Size of keys and values in bytes, before compression. An estimate is based on file sizes.
/// </param>
/// <param name="IsExact">
/// Whether all records were counted. If there are more than <see cref="CountedMax"/>, the rest is
/// estimated from file sizes and the average record. The estimate may be off by 10 %, and by more
/// if many records were recently replaced or deleted.
/// </param>
public readonly record struct SizeEstimate(long Count, long Bytes, bool IsExact)
{
    /// <summary>
    /// Maximum number of records that are counted exactly. Further records are estimated.
    /// </summary>
    public const int CountedMax = 10_000;
}
