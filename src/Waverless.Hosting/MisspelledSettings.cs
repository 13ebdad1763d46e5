using Microsoft.Extensions.Configuration;
using Waverless.Apps.Reading;

namespace Waverless.Hosting;

/// <summary>
/// Finds misspelled setting names, which the configuration binder silently ignores. Reports only
/// names that resemble a known setting, because other names may belong to the host.
/// </summary>
internal static class MisspelledSettings
{
    /// <summary>Sections that are not properties of the options.</summary>
    private static readonly string[] _sections =
    [
        "Apps",
        "Config",
        "Http",
        "Join",
        "Limits",
        "Nodes",
        "Outbound",
        "Secrets",
        "Telemetry",
    ];

    private static readonly string[] _known =
    [
        .. typeof(WaverlessOptions).GetProperties().Select(property => property.Name),
        .. _sections,
    ];

    /// <summary>
    /// Returns each misspelled setting name together with the name that was probably meant.
    /// </summary>
    public static IEnumerable<(string Found, string Meant)> Find(IConfiguration section) =>
        from key in section.GetChildren().Select(child => child.Key)
        where !_known.Contains(key, StringComparer.OrdinalIgnoreCase)
        let meant = Suggestion.For(key, _known)
        where meant is not null
        select (key, meant);
}
