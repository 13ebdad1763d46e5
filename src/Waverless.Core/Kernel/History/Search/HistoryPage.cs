namespace Waverless.History;

/// <summary>A page of history entries.</summary>
/// <param name="Entries">Entries sorted by end time, newest first.</param>
/// <param name="IsLast">Whether this is the last page.</param>
internal sealed record HistoryPage(IReadOnlyList<HistoryEntry> Entries, bool IsLast);
