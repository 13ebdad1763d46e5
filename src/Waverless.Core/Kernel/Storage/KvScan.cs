namespace Waverless.Kv;

/// <summary>
/// Describes a scan that returns its entries in pages. The continuation token of a page is
/// sufficient to read the next page, even after a restart of the node.
/// </summary>
public sealed record KvScan
{
    /// <summary>Range to read. Its limit applies to each page.</summary>
    public required KvRange Range { get; init; }

    /// <summary>
    /// Number of the partition. If it is not set, the scan reads all partitions.
    /// </summary>
    public int Partition
    {
        get => NamedPartition ?? 0;
        init => NamedPartition = value;
    }

    /// <summary>The partition that the caller has set. Null if the caller has set none.</summary>
    internal int? NamedPartition { get; private init; }

    /// <summary>
    /// The <see cref="KvScanPage.Continuation"/> value of the previous page. App, partition, range
    /// and direction must be the same as for that page. Null for the first page.
    /// </summary>
    public string? Continuation { get; init; }
}
