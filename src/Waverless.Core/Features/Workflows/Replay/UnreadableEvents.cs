namespace Waverless.Workflows;

/// <summary>Marks and counts the events of a history whose data their wait could not read.</summary>
internal sealed class UnreadableEvents(List<HistoryItem> history)
{
    public Dictionary<string, int> Counts { get; } = [];

    public void Mark(int position)
    {
        var raised = history[position];
        history[position] = raised with { Type = HistoryItem.Rejected };
        Counts[raised.Name] = Counts.GetValueOrDefault(raised.Name) + 1;
    }

    /// <summary>Removes a stored mark, because other code may read the event. Returns the event.</summary>
    public HistoryItem Unmark(int position) =>
        history[position].Type == HistoryItem.Rejected
            ? history[position] = history[position] with { Type = null }
            : history[position];
}

/// <summary>An event that a wait could not read.</summary>
/// <param name="Index">Index of the event among the events of its history.</param>
/// <param name="Item">The event.</param>
/// <param name="Reason">The error of the reader.</param>
internal sealed record RejectedEvent(int Index, HistoryItem Item, string Reason);
