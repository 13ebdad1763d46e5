namespace Waverless.Kv;

/// <summary>
/// One page of a scan. All entries of a page come from the same snapshot, but different pages can
/// come from different snapshots.
/// </summary>
/// <param name="Entries">Entries in scan order.</param>
/// <param name="Next">
/// First key after the page in scan order. Null if this is the last page.
/// <see cref="KvRange.ContinueAt"/> returns the range of the next page.
/// </param>
public sealed record KvPage(IReadOnlyList<KvEntry> Entries, KvKey? Next);
