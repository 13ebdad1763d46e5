using System.Collections.ObjectModel;

namespace Waverless.Workflows;

/// <summary>Counts events by name for the status of a workflow.</summary>
internal static class EventCounts
{
    /// <summary>Number of names after which events are counted as <see cref="Others"/>.</summary>
    public const int NamesMax = 20;

    public const string Others = "/others";

    public static IReadOnlyDictionary<string, int> None => ReadOnlyDictionary<string, int>.Empty;

    public static IEnumerable<KeyValuePair<string, int>> In(IEnumerable<HistoryItem> items) =>
        items.Where(item => item.Kind == HistoryKind.Raised).CountBy(item => item.Name);

    public static IReadOnlyDictionary<string, int> Sum(
        IEnumerable<KeyValuePair<string, int>> counts
    )
    {
        Dictionary<string, int>? sums = null;
        foreach (var (name, count) in counts)
        {
            if (count > 0 && name != HistoryItem.Restart)
            {
                sums ??= [];
                var key = sums.Count < NamesMax || sums.ContainsKey(name) ? name : Others;
                sums[key] = int.CreateSaturating((long)sums.GetValueOrDefault(key) + count);
            }
        }

        return sums ?? None;
    }
}
