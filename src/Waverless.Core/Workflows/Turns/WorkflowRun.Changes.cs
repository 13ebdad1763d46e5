using System.Globalization;

namespace Waverless.Workflows;

/// <content>Handles code that has changed since the history was recorded.</content>
internal sealed partial class WorkflowRun
{
    private readonly Dictionary<string, bool> _changes = new(StringComparer.Ordinal);
    private int? _version;

    /// <summary>
    /// Returns whether this workflow uses the new code path for the change with the given name.
    /// </summary>
    public bool HasChanged(string name)
    {
        EnsureCurrent();
        if (_changes.TryGetValue(name, out var isChanged))
        {
            return isChanged;
        }

        var at = _position;
        while (
            at < history.Count
            && history[at] is { Kind: HistoryKind.Change } other
            && other.Name != name
        )
        {
            at++;
        }

        isChanged = at == history.Count || history[at].Kind == HistoryKind.Change;
        if (isChanged)
        {
            while (_position < at)
            {
                MoveNext();
            }

            Begin(HistoryKind.Change, name);
        }

        _changes.Add(name, isChanged);
        return isChanged;
    }

    /// <summary>
    /// Returns the code version with which the workflow began. Stops the workflow if the current code
    /// does not support that version.
    /// </summary>
    public int VersionOf(int current, int oldest)
    {
        EnsureCurrent();
        if (_version is { } known)
        {
            return known;
        }

        var next = history.ElementAtOrDefault(_position);
        var version = next switch
        {
            null or { Kind: HistoryKind.Abandoned } => current,
            { Kind: HistoryKind.Version } => int.Parse(next.Name, CultureInfo.InvariantCulture),
            _ => 1,
        };
        if (version < oldest || version > current)
        {
            DivergedAt ??= _position;
            BlockedReason ??=
                $"The workflow began with version {version}, but the code supports only versions {oldest} "
                + $"to {current}.";
            version = current;
        }
        else if (next is null or { Kind: HistoryKind.Version })
        {
            Begin(HistoryKind.Version, version.ToString(CultureInfo.InvariantCulture));
        }

        _version = version;
        return version;
    }

    /// <summary>
    /// Returns whether a history item is a step that the workflow's code must repeat on replay. The
    /// markers that <see cref="HasChanged"/> records need not be repeated.
    /// </summary>
    private static bool IsRequired(HistoryItem item) =>
        item is { IsStep: true, Kind: not HistoryKind.Change };

    /// <summary>
    /// Skips the history markers of code changes that the workflow no longer checks for. Returns the
    /// next item, or null at the end of the history.
    /// </summary>
    private HistoryItem? SkipChanges()
    {
        while (_position < history.Count && history[_position].Kind == HistoryKind.Change)
        {
            MoveNext();
        }

        return _position < history.Count ? history[_position] : null;
    }

    /// <summary>Stops the workflow because its code does not match the recorded history.</summary>
    /// <param name="instead">
    /// Description of the action that the code took instead of the recorded one.
    /// </param>
    /// <param name="recordedAt">
    /// Index of the history item that was expected. Null for the next item in the history.
    /// </param>
    private void Diverge(string instead, int? recordedAt = null)
    {
        var steps = history.Take(_position).Where(item => item.IsStep).TakeLast(3);
        var before = string.Concat(steps.Select(step => $"{step}, "));
        var recorded = history[recordedAt ?? _position] is { IsStep: true } next
            ? $"{next}"
            : "nothing";
        var number =
            history.Skip(_position).FirstOrDefault(item => item.IsStep)?.Step ?? _lastBegun;
        DivergedAt = _position;
        BlockedReason =
            $"The code no longer matches the history at step {number}. History: {before}{recorded}. "
            + $"Code: {before}{instead}."
            + (
                _compensationCause is null
                    ? ""
                    : $" The code failed: {WorkflowLimits.Truncate(_compensationCause)}"
            );
    }
}
