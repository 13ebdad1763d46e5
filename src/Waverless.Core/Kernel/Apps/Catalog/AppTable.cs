using System.Collections;
using System.Diagnostics.CodeAnalysis;

namespace Waverless.Apps;

/// <summary>An immutable table of values by app name, in the order in which the names were added.</summary>
/// <remarks>
/// Adding a name copies only the recent names, so that a node starts quickly with thousands of apps.
/// <c>ImmutableDictionary</c> would slow down every call, and its order differs between processes.
/// </remarks>
internal sealed class AppTable<T> : IReadOnlyDictionary<string, T>
{
    private const int MergeCount = 256;

    private readonly Dictionary<string, T> _earlier;
    private readonly Dictionary<string, T> _recent;

    private AppTable(Dictionary<string, T> earlier, Dictionary<string, T> recent) =>
        (_earlier, _recent) = (earlier, recent);

    public static AppTable<T> Empty { get; } = new([], []);

    public int Count => _earlier.Count + _recent.Count;

    public IEnumerable<string> Keys => _earlier.Keys.Concat(_recent.Keys);

    public IEnumerable<T> Values => _earlier.Values.Concat(_recent.Values);

    public T this[string key] => _recent.TryGetValue(key, out var value) ? value : _earlier[key];

    public bool ContainsKey(string key) => TryGetValue(key, out _);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out T value) =>
        _recent.TryGetValue(key, out value) || _earlier.TryGetValue(key, out value);

    public AppTable<T> With(string app, T value)
    {
        if (_earlier.ContainsKey(app))
        {
            return new(new(_earlier) { [app] = value }, _recent);
        }

        var recent = new Dictionary<string, T>(_recent) { [app] = value };
        if (recent.Count < MergeCount)
        {
            return new(_earlier, recent);
        }

        var all = new Dictionary<string, T>(_earlier);
        all.EnsureCapacity(all.Count + recent.Count);
        foreach (var (name, added) in recent)
        {
            all.Add(name, added);
        }

        return new(all, []);
    }

    public AppTable<T> Without(string app) =>
        _recent.ContainsKey(app) ? new(_earlier, CopyWithout(_recent, app))
        : _earlier.ContainsKey(app) ? new(CopyWithout(_earlier, app), _recent)
        : this;

    public IEnumerator<KeyValuePair<string, T>> GetEnumerator() =>
        _earlier.Concat(_recent).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private static Dictionary<string, T> CopyWithout(Dictionary<string, T> values, string app)
    {
        var copy = new Dictionary<string, T>(values);
        copy.Remove(app);
        return copy;
    }
}
