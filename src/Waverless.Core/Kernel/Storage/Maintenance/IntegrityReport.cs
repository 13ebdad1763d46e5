namespace Waverless.Maintenance;

/// <summary>Result of an integrity check.</summary>
/// <param name="Partitions">Number of checked partitions.</param>
/// <param name="Records">Number of checked records.</param>
/// <param name="Bytes">Total size of their keys and values in bytes.</param>
/// <param name="DefectCount">Number of defects.</param>
/// <param name="Defects">
/// Descriptions of the first defects, at most <see cref="DefectsMax"/>. Each names the partition,
/// the record and the expected content.
/// </param>
public sealed record IntegrityReport(
    int Partitions,
    long Records,
    long Bytes,
    long DefectCount,
    IReadOnlyList<string> Defects
)
{
    /// <summary>Maximum number of defects that are described.</summary>
    public const int DefectsMax = 100;

    /// <summary>Whether no defects were found.</summary>
    public bool IsSound => DefectCount == 0;
}
