namespace Waverless.Workflows;

/// <summary>The position of a run in its history, with the totals of the items before it.</summary>
/// <param name="history">Steps and inputs so far. This class appends new ones to the list.</param>
/// <param name="lastStep">Highest step number that earlier histories of the workflow used.</param>
internal sealed class ReplayCursor(List<HistoryItem> history, long lastStep)
{
    /// <summary>Index of the next item.</summary>
    public int Position { get; private set; }

    /// <summary>The next item. Null at the end of the history.</summary>
    public HistoryItem? Next => Position < history.Count ? history[Position] : null;

    public int Steps { get; private set; }

    public int Inputs => Position - Steps;

    /// <summary>Number of the step that began last.</summary>
    public long LastBegun { get; private set; }

    /// <summary>Approximate size in bytes of the steps and inputs that this run has processed.</summary>
    public long Bytes { get; private set; }

    /// <summary>Highest step number used so far. Step numbers are never reused.</summary>
    public long LastStep { get; private set; } =
        history.Aggregate(lastStep, (last, item) => Math.Max(last, item.Step));

    /// <summary>Number of characters in the stack traces that this run has processed.</summary>
    public long StackTraceChars { get; private set; }

    public void MoveNext()
    {
        var item = history[Position++];
        Bytes += item.Bytes;
        StackTraceChars += item.StackTrace?.Length ?? 0;
        if (item.IsStep)
        {
            Steps++;
            LastBegun = item.Step;
        }
    }

    /// <summary>Adds a new step to the end of the history.</summary>
    public void Append(HistoryItem step)
    {
        LastStep = step.Step;
        history.Add(step);
    }

    /// <summary>
    /// Skips the history markers of code changes that the workflow no longer checks for. Returns the
    /// next item, or null at the end of the history.
    /// </summary>
    public HistoryItem? SkipChanges()
    {
        while (Next?.Kind == HistoryKind.Change)
        {
            MoveNext();
        }

        return Next;
    }

    /// <summary>
    /// Skips the next history item if it is an <see cref="HistoryKind.Abandoned"/> marker. Returns
    /// true if a marker was skipped.
    /// </summary>
    /// <remarks>
    /// If a workflow's code no longer matches its history, cancelling the workflow replaces the rest
    /// of the history with this marker.
    /// </remarks>
    public bool TrySkipAbandoned()
    {
        var isAbandoned = Next?.Kind == HistoryKind.Abandoned;
        if (isAbandoned)
        {
            MoveNext();
        }

        return isAbandoned;
    }

    /// <summary>
    /// Moves to the marker of a code change, or to the end of the history. Returns false and stays in place
    /// if the workflow passed this point without the change.
    /// </summary>
    public bool TrySeekChange(string name)
    {
        var at = Position;
        while (
            at < history.Count
            && history[at] is { Kind: HistoryKind.Change } other
            && other.Name != name
        )
        {
            at++;
        }

        var isChanged = at == history.Count || history[at].Kind == HistoryKind.Change;
        while (isChanged && Position < at)
        {
            MoveNext();
        }

        return isChanged;
    }

    /// <summary>Returns the index of the next step that a replay must repeat. -1 if there is none.</summary>
    public int FindRequiredStep() =>
        history.FindIndex(Position, item => item is { IsStep: true, Kind: not HistoryKind.Change });

    /// <summary>Describes the difference between the code and the history.</summary>
    /// <param name="instead">
    /// Description of the action that the code took instead of the recorded one.
    /// </param>
    /// <param name="recordedAt">
    /// Index of the history item that was expected. Null for the next item in the history.
    /// </param>
    public string DescribeMismatch(string instead, int? recordedAt = null)
    {
        var steps = history.Take(Position).Where(item => item.IsStep).TakeLast(3);
        var before = string.Concat(steps.Select(step => $"{step}, "));
        var recorded = history[recordedAt ?? Position] is { IsStep: true } next
            ? $"{next}"
            : "nothing";
        var number = history.Skip(Position).FirstOrDefault(item => item.IsStep)?.Step ?? LastBegun;
        return $"The code no longer matches the history at step {number}. History: {before}{recorded}. "
            + $"Code: {before}{instead}.";
    }
}
