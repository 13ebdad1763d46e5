namespace Waverless.Cluster.Membership;

/// <summary>
/// A node's load report. The membership protocol does not interpret its content. A report replaces
/// another if it has a higher boot number, or the same boot number and a higher counter.
/// </summary>
internal sealed record LoadReport(ulong Boot, ulong Counter, ReadOnlyMemory<byte> Body)
{
    /// <summary>Maximum size of a report in bytes.</summary>
    public const int BytesMax = 1024;

    public bool Overrides(LoadReport? other) =>
        other is null || (Boot, Counter).CompareTo((other.Boot, other.Counter)) > 0;
}
