using System.Collections.Immutable;
using System.ComponentModel;

namespace Waverless.Apps;

/// <summary>
/// Rules for the names of apps and functions. Names appear in URLs, file names and metrics, so only
/// short names with simple characters are allowed.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NameRules
{
    /// <summary>Maximum length of a name in characters.</summary>
    public const int LengthMax = 128;

    internal const string Expected =
        "1 to 128 letters, digits, '_', '-' or '.', beginning with a letter or a digit";

    internal static ImmutableArray<string> ReservedApps { get; } =
    ["appmgmt", "upload_data", "_waverless", "metrics", "health"];

    /// <summary>Checks the name of an app.</summary>
    /// <returns>
    /// Null if the name is valid. Otherwise, a phrase that completes "the name ...".
    /// </returns>
    public static string? RefuseApp(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        // Routes are case-insensitive, so reserved names are too.
        foreach (var reserved in ReservedApps)
        {
            if (string.Equals(reserved, name, StringComparison.OrdinalIgnoreCase))
            {
                return "is reserved";
            }
        }

        return Validate(name, underscoreMayLead: false);
    }

    /// <summary>Checks the name of a function.</summary>
    /// <returns>
    /// Null if the name is valid. Otherwise, a phrase that completes "the name ...".
    /// </returns>
    public static string? RefuseFunction(string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return Validate(name, underscoreMayLead: true);
    }

    private static string? Validate(string name, bool underscoreMayLead)
    {
        if (name.Length == 0)
        {
            return "is empty";
        }

        if (name.Length > LengthMax)
        {
            return $"is longer than {LengthMax} characters";
        }

        if (!char.IsAsciiLetterOrDigit(name[0]) && !(underscoreMayLead && name[0] == '_'))
        {
            return "does not begin with a letter or a digit";
        }

        foreach (var c in name)
        {
            if (!char.IsAsciiLetterOrDigit(c) && c is not ('_' or '-' or '.'))
            {
                return "contains a character other than letters, digits, '_', '-' and '.'";
            }
        }

        return null;
    }
}
