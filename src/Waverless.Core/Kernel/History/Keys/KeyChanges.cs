namespace Waverless.History;

/// <summary>The changes of a key that were found in the change log.</summary>
/// <param name="Changes">The changes, newest first.</param>
/// <param name="Floor">Revision number after which the change log is complete.</param>
/// <param name="IsCovered">
/// Whether the change log reaches back to the requested revision and time.
/// </param>
/// <param name="IsLast">Whether the change log contains no older changes of the key.</param>
internal sealed record KeyChanges(
    IReadOnlyList<KeyChange> Changes,
    ulong Floor,
    bool IsCovered,
    bool IsLast
);
