namespace Waverless.Apps;

/// <summary>
/// Stores loaded app versions that were checked but not deployed yet. Only the latest one per app
/// is kept. Thread-safe.
/// </summary>
internal sealed class ValidatedVersions
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, ValidatedVersion> _apps = new(StringComparer.Ordinal);
    private bool _isClosed;

    /// <summary>Stores a version, replacing the stored version of the same app.</summary>
    /// <returns>
    /// The version that the caller must dispose: the replaced version, or null if there was none.
    /// After <c>Close</c>, the method stores nothing and returns <paramref name="tried"/>.
    /// </returns>
    public ValidatedVersion? Store(string app, ValidatedVersion tried)
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return tried;
            }

            var before = _apps.GetValueOrDefault(app);
            _apps[app] = tried;
            return before;
        }
    }

    /// <summary>Removes the stored version of an app and returns it.</summary>
    /// <param name="app">Name of the app.</param>
    /// <param name="hash">Content hash of the expected version. Null for any version.</param>
    /// <returns>Null if the version is not stored.</returns>
    public ValidatedVersion? Take(string app, string? hash = null)
    {
        lock (_gate)
        {
            var tried = _apps.GetValueOrDefault(app);
            return (hash ?? tried?.Hash) == tried?.Hash && _apps.Remove(app) ? tried : null;
        }
    }

    /// <summary>Removes and returns all versions. Further versions are not stored.</summary>
    public IReadOnlyList<ValidatedVersion> Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            ValidatedVersion[] all = [.. _apps.Values];
            _apps.Clear();
            return all;
        }
    }
}
