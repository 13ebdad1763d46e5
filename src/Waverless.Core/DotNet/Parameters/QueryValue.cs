using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Parses strings from requests, such as query parameters, with the same rules as ASP.NET Core
/// minimal APIs.
/// </summary>
internal static class QueryValue
{
    public static bool TryParse<T>(string text, [MaybeNullWhen(false)] out T value)
        where T : IParsable<T>
    {
        // Convert a time with an offset to UTC. By default, DateTime would use the server's time
        // zone.
        if (typeof(T) == typeof(DateTime))
        {
            var isTime = DateTime.TryParse(
                text,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AdjustToUniversal | DateTimeStyles.AllowWhiteSpaces,
                out var time
            );
            value = (T)(object)time;
            return isTime;
        }

        if (typeof(T) == typeof(DateTimeOffset))
        {
            var isTime = DateTimeOffset.TryParse(
                text,
                CultureInfo.InvariantCulture,
                DateTimeStyles.AssumeUniversal | DateTimeStyles.AllowWhiteSpaces,
                out var time
            );
            value = (T)(object)time;
            return isTime;
        }

        return T.TryParse(text, CultureInfo.InvariantCulture, out value);
    }

    public static bool TryParseEnum<T>(string text, out T value)
        where T : struct, Enum => Enum.TryParse(text, ignoreCase: true, out value);
}
