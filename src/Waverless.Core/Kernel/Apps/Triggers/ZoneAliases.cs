using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using TimeZoneConverter;

namespace Waverless.Apps;

/// <summary>Finds the other names of a time zone, for which .NET would need ICU. Thread-safe.</summary>
/// <remarks>The methods are not inlined, so that only a call loads the converter.</remarks>
internal static class ZoneAliases
{
    // .NET ignores the case of a zone that it has cached, so stored names can have any case.
    private static readonly HashSet<string> IanaNames = new(
        TZConvert.KnownIanaTimeZoneNames,
        StringComparer.OrdinalIgnoreCase
    );

    private static readonly ConcurrentDictionary<string, TimeZoneInfo> Found = new(
        StringComparer.OrdinalIgnoreCase
    );

    /// <summary>Returns the IANA name for a Windows name. Null if the name is not known.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static string? IanaNameOf(string windowsName) =>
        TZConvert.TryWindowsToIana(windowsName, out var name, LinkResolution.Original)
            ? name
            : null;

    /// <summary>Returns the current name of an IANA zone. Null if the name is not known.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static string? CanonicalNameOf(string ianaName) =>
        IanaNames.TryGetValue(ianaName, out var spelled)
        && TZConvert.TryGetIanaCanonicalName(spelled, out var name)
            ? name
            : null;

    /// <summary>Reads an IANA zone under its other names. Null if this machine has none of them.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public static TimeZoneInfo? Find(string ianaName)
    {
        if (
            Found.TryGetValue(ianaName, out var zone)
            || CanonicalNameOf(ianaName) is not { } canonical
        )
        {
            return zone;
        }

        // On other systems, .NET would resolve the Windows name to the zone of another city.
        var names =
            OperatingSystem.IsWindows() && TZConvert.TryIanaToWindows(ianaName, out var windowsName)
                ? [windowsName]
                : IanaNames.Where(name => CanonicalNameOf(name) == canonical);
        foreach (var name in names)
        {
            if (TimeZoneInfo.TryFindSystemTimeZoneById(name, out zone))
            {
                return Found.GetOrAdd(ianaName, zone);
            }
        }

        return null;
    }
}
