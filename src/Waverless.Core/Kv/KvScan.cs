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
    /// Number of the partition. An app has only partition 0 unless its manifest declares more.
    /// </summary>
    public int Partition { get; init; }

    /// <summary>
    /// The <see cref="KvScanPage.Continuation"/> value of the previous page. App, partition, range
    /// and direction must be the same as for that page. Null for the first page.
    /// </summary>
    public string? Continuation { get; init; }
}
