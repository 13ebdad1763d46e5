using System.Collections.Frozen;
using System.Globalization;

namespace Waverless.Cluster.Views;

/// <summary>
/// The arguments of a view query, by name. Each name occurs at most once. Immutable.
/// </summary>
internal sealed class ViewQuery(IEnumerable<KeyValuePair<string, string>> arguments)
{
    private readonly FrozenDictionary<string, string> _arguments = arguments.ToFrozenDictionary(
        StringComparer.Ordinal
    );

    public static ViewQuery Empty { get; } = new([]);

    public IReadOnlyDictionary<string, string> Arguments => _arguments;

    /// <summary>Returns an argument, or null if it is missing or empty.</summary>
    public string? this[string name] =>
        _arguments.TryGetValue(name, out var value) && value.Length > 0 ? value : null;

    /// <summary>
    /// Reads a whole number. Returns false if the argument is not a number in the given range.
    /// </summary>
    public bool TryGetNumber(string name, long min, long max, long missing, out long number)
    {
        number = missing;
        return this[name] is not { } text
            || long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out number)
                && number >= min
                && number <= max;
    }

    /// <summary>
    /// Returns a copy of the query in which an argument is set, or removed if
    /// <paramref name="value"/> is null.
    /// </summary>
    public ViewQuery With(string name, string? value)
    {
        var others = _arguments.Where(item => item.Key != name);
        return new(value is null ? others : others.Append(new(name, value)));
    }
}
