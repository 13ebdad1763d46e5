using System.Globalization;

namespace Waverless.History;

/// <summary>
/// The position of an entry in a history list, which may contain the entries of several nodes.
/// Entries are ordered by their end time. Cursors keep this order when they are converted to strings.
/// </summary>
/// <param name="EndedMicros">End time of the invocation, in Unix microseconds.</param>
/// <param name="Id">Id of the entry as text.</param>
internal readonly record struct HistoryCursor(long EndedMicros, string Id)
{
    private const int Digits = 16;

    /// <summary>The position before all entries. Lists start with the newest entry.</summary>
    public static HistoryCursor Newest { get; } = new(long.MaxValue, "");

    public static HistoryCursor Of(HistoryEntry entry) =>
        new(entry.EndedMicros, entry.Id.ToString());

    public static bool TryParse(string text, out HistoryCursor cursor)
    {
        cursor = default;
        if (
            text.Length <= Digits + 1
            || text[Digits] != '-'
            || !long.TryParse(
                text.AsSpan(0, Digits),
                NumberStyles.AllowHexSpecifier,
                CultureInfo.InvariantCulture,
                out var micros
            )
        )
        {
            return false;
        }

        cursor = new HistoryCursor(micros, text[(Digits + 1)..]);
        return true;
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{EndedMicros:x16}-{Id}");
}
