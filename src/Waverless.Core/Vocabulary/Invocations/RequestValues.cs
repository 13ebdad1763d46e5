using System.Collections.Immutable;
using System.Security.Claims;

namespace Waverless.Invocations;

/// <summary>
/// Values of an HTTP request that a .NET function receives in addition to its payload and the query
/// string.
/// </summary>
internal sealed record RequestValues
{
    /// <summary>
    /// Parameters of the function's custom route. Null if the request was sent to
    /// <c>/{app}/{function}</c>.
    /// </summary>
    public ImmutableArray<KeyValuePair<string, string>>? Route { get; init; }

    /// <summary>Headers that the function reads. Values with the same name are joined.</summary>
    public ImmutableArray<KeyValuePair<string, string>> Headers { get; init; } = [];

    /// <summary>The user who sent the request. Null if the function does not read the user.</summary>
    public ClaimsPrincipal? User { get; init; }

    /// <summary>Returns the value with the given name, ignoring case. Null if there is none.</summary>
    public static string? Find(ImmutableArray<KeyValuePair<string, string>> values, string name)
    {
        foreach (var (key, value) in values)
        {
            if (key.Equals(name, StringComparison.OrdinalIgnoreCase))
            {
                return value;
            }
        }

        return null;
    }
}
