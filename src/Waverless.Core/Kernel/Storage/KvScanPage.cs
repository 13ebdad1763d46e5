namespace Waverless.Kv;

/// <summary>
/// One page of a scan. All entries of a page come from the same snapshot, but different pages can
/// come from different snapshots.
/// </summary>
/// <param name="Entries">Entries in scan order.</param>
/// <param name="Continuation">
/// Opaque token for the next page. It consists of letters, digits, <c>-</c> and <c>_</c>, and is
/// valid until the store is restored from a backup. Null if this is the last page.
/// </param>
public sealed record KvScanPage(IReadOnlyList<KvEntry> Entries, string? Continuation);
