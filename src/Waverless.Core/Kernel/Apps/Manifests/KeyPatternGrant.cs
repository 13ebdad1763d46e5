namespace Waverless.Apps;

/// <summary>A function's access to the keys of a pattern (one line of <c>kvs</c>).</summary>
/// <param name="Pattern">Pattern of the keys.</param>
/// <param name="Operations">Operations that the function may perform on the keys.</param>
public sealed record KeyPatternGrant(KeyPattern Pattern, KeyOperations Operations)
{
    /// <summary>Manifest line of the declaration, starting at 1. 0 if declared in code.</summary>
    public int Line { get; init; }

    /// <summary>
    /// Zero-based index of the placeholder whose value determines the partition of a key. If the
    /// index is null, the keys are in partition 0, unless another grant of the app determines their
    /// partition.
    /// </summary>
    public int? PartitionPlaceholder { get; init; }

    internal bool CanWrite => (Operations & (KeyOperations.Set | KeyOperations.Delete)) != 0;
}
