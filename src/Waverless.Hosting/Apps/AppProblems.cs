using System.Collections.Concurrent;

namespace Waverless.Hosting;

/// <summary>
/// Uploaded apps that could not be loaded when the node started, with the reasons. Deploying an app
/// removes its entry. Thread-safe.
/// </summary>
internal sealed class AppProblems
{
    private readonly ConcurrentDictionary<string, string> _reasons = new(StringComparer.Ordinal);

    /// <summary>The apps that could not be loaded, each with the reason, sorted by name.</summary>
    public IReadOnlyList<KeyValuePair<string, string>> All =>
        [.. _reasons.OrderBy(item => item.Key, StringComparer.Ordinal)];

    public void Add(string app, string reason) => _reasons[app] = reason;

    public void Remove(string app) => _reasons.TryRemove(app, out _);

    public bool Contains(string app) => _reasons.ContainsKey(app);
}
