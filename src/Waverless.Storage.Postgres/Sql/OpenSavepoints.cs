namespace Waverless.Storage.Postgres.Sql;

/// <summary>The savepoints of a scope's contexts, each with the number of earlier store writes.</summary>
/// <remarks>As in PostgreSQL, a name refers to its latest use.</remarks>
internal sealed class OpenSavepoints
{
    private readonly List<(string Name, int WriteCount)> _open = [];

    public void Add(string name, int writeCount) => _open.Add((name, writeCount));

    /// <summary>Also removes all later savepoints. Returns the write count, or 0 if it is unknown.</summary>
    public int Remove(string name)
    {
        var index = _open.FindLastIndex(one => one.Name == name);
        if (index < 0)
        {
            return 0;
        }

        var count = _open[index].WriteCount;
        _open.RemoveRange(index, _open.Count - index);
        return count;
    }
}
