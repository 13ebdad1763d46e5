using System.Text;

namespace Waverless.Apps;

/// <summary>
/// Parses keys in the form that functions use. <c>@other-app/key</c> is a key of another app. All
/// other keys belong to the function's own app.
/// </summary>
internal static class QualifiedKey
{
    /// <summary>Returns the name by which other apps use a key of an app.</summary>
    public static byte[] Of(string app, ReadOnlySpan<byte> key) =>
        [.. Encoding.UTF8.GetBytes($"@{app}/"), .. key];

    /// <summary>Splits a key into the app and the key within that app.</summary>
    /// <param name="key">Key as written by the function.</param>
    /// <param name="app">Name of the other app in ASCII. Empty for the function's own app.</param>
    /// <param name="rest">Key within that app.</param>
    /// <returns>
    /// False if the key begins with '@' but does not have the form <c>@other-app/key</c>.
    /// </returns>
    public static bool TrySplit(
        ReadOnlySpan<byte> key,
        out ReadOnlySpan<byte> app,
        out ReadOnlySpan<byte> rest
    )
    {
        app = default;
        rest = key;
        if (key.IsEmpty || key[0] != (byte)'@')
        {
            return true;
        }

        var slash = key.IndexOf((byte)'/');
        if (slash < 2)
        {
            return false;
        }

        app = key[1..slash];
        rest = key[(slash + 1)..];
        return true;
    }
}
