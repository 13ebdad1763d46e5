namespace Waverless.Locks;

/// <summary>Searches a directed graph for cycles.</summary>
internal static class Cycles
{
    /// <summary>Returns the first cycle that a depth-first search meets, or null if there is none.</summary>
    /// <remarks>The order of the search must stay, because all nodes must find the same cycle.</remarks>
    public static List<T>? Find<T>(IEnumerable<T> starts, Func<T, IEnumerable<T>> successorsOf)
        where T : class
    {
        var isOnPath = new Dictionary<T, bool>(ReferenceEqualityComparer.Instance);
        List<T> path = [];
        List<IEnumerator<T>> choices = [starts.GetEnumerator()];
        while (true)
        {
            if (choices[^1].MoveNext())
            {
                var next = choices[^1].Current;
                if (isOnPath.TryAdd(next, true))
                {
                    path.Add(next);
                    choices.Add(successorsOf(next).GetEnumerator());
                }
                else if (isOnPath[next])
                {
                    return path[path.IndexOf(next)..];
                }
            }
            else if (path.Count > 0)
            {
                isOnPath[path[^1]] = false;
                path.RemoveAt(path.Count - 1);
                choices.RemoveAt(choices.Count - 1);
            }
            else
            {
                return null;
            }
        }
    }
}
