namespace Waverless.Workflows;

/// <summary>Records in a new input which steps were refused or spared as its consequence.</summary>
internal sealed class InputNotes(List<HistoryItem> history)
{
    /// <summary>Number of distinct refused steps that a history lists.</summary>
    private const int RefusedMax = 100;

    private HashSet<(HistoryKind, string)>? _refused;

    /// <summary>Index of the input that the code receives for the first time. Null in a replay.</summary>
    public int? NewInput { get; set; }

    public void AddRefused(HistoryKind kind, string name)
    {
        if (NewInput is { } at && kind is HistoryKind.Step or HistoryKind.Call or HistoryKind.Write)
        {
            _refused ??= [.. history.SelectMany(item => item.Refused)];
            if (_refused.Count < RefusedMax && _refused.Add((kind, name)))
            {
                history[at] = history[at] with { Refused = [.. history[at].Refused, (kind, name)] };
            }
        }
    }

    public void AddSpared(long step)
    {
        var at = NewInput!.Value;
        history[at] = history[at] with { Spared = [.. history[at].Spared, step] };
    }
}
