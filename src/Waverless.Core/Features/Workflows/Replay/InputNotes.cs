namespace Waverless.Workflows;

/// <summary>Records the consequences of inputs that the steps of a history do not show.</summary>
internal sealed class InputNotes(List<HistoryItem> history)
{
    /// <summary>Number of distinct refused steps that a history lists.</summary>
    private const int RefusedMax = 100;

    private HashSet<(HistoryKind, string)>? _refused;

    /// <summary>Index of the input that the code receives for the first time. Null in a replay.</summary>
    public int? NewInput { get; set; }

    /// <inheritdoc cref="Workflow.RefusedSteps"/>
    public string[] RefusedSteps { get; private set; } = [];

    /// <summary>Problems that do not change the run's outcome. The turn logs and removes them.</summary>
    public string[] Warnings { get; set; } = [];

    public void Warn(string text)
    {
        if (NewInput is not null && Warnings.Length < WorkflowLimits.ReportedMax)
        {
            Warnings = [.. Warnings, WorkflowLimits.Truncate(text)];
        }
    }

    /// <summary>Shows a refused operation in the history and in the status.</summary>
    public void ReportRefused(HistoryKind kind, string name)
    {
        AddRefused(kind, name);
        var text = HistoryItem.Describe(kind, name);
        if (RefusedSteps.Length < WorkflowLimits.ReportedMax && !RefusedSteps.Contains(text))
        {
            RefusedSteps = [.. RefusedSteps, text];
        }
    }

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

    /// <summary>Records that the compensation with a first step has returned. 0 if it has no step.</summary>
    public void AddReturned(long step)
    {
        if (step != 0 && NewInput is { } at)
        {
            history[at] = history[at] with { Returned = [.. history[at].Returned, step] };
        }
    }

    public void AddSpared(long step)
    {
        var at = NewInput!.Value;
        history[at] = history[at] with { Spared = [.. history[at].Spared, step] };
    }
}
