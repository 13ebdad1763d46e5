using System.Globalization;

namespace Waverless.Workflows;

/// <summary>Records and replays the changes and the version of a workflow's code.</summary>
internal sealed class CodeChanges(WorkflowRun run)
{
    private Dictionary<string, bool>? _changes;
    private int? _version;

    /// <summary>
    /// Returns whether this workflow uses the new code path for the change with the given name.
    /// </summary>
    public bool HasChanged(string name)
    {
        run.EnsureCurrent();
        _changes ??= [];
        if (_changes.TryGetValue(name, out var isChanged))
        {
            return isChanged;
        }

        isChanged = run.Cursor.TrySeekChange(name);
        if (isChanged)
        {
            run.Begin(HistoryKind.Change, name);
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
        run.EnsureCurrent();
        if (_version is { } known)
        {
            return known;
        }

        var next = run.Cursor.Next;
        var version = next switch
        {
            null or { Kind: HistoryKind.Abandoned } => current,
            { Kind: HistoryKind.Version } => int.Parse(next.Name, CultureInfo.InvariantCulture),
            _ => 1,
        };
        if (version < oldest || version > current)
        {
            run.Block(
                $"The workflow began with version {version}, but the code supports only versions {oldest} "
                    + $"to {current}."
            );
            version = current;
        }
        else if (next is null or { Kind: HistoryKind.Version })
        {
            run.Begin(HistoryKind.Version, version.ToString(CultureInfo.InvariantCulture));
        }

        _version = version;
        return version;
    }
}
