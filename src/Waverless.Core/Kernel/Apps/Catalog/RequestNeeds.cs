using System.Collections.Immutable;

namespace Waverless.Apps;

/// <summary>
/// Parts of an HTTP request that a .NET function reads in addition to the payload and the query
/// string. Only these parts are sent to the node that runs the function.
/// </summary>
/// <param name="Headers">Names of the headers.</param>
/// <param name="User">Whether the function reads the user.</param>
internal sealed record RequestNeeds(ImmutableArray<string> Headers, bool User)
{
    public static RequestNeeds None { get; } = new([], false);

    public bool IsEmpty => Headers.IsEmpty && !User;

    public RequestNeeds With(RequestNeeds other) =>
        other.IsEmpty
            ? this
            : new(
                [.. Headers.Union(other.Headers, StringComparer.OrdinalIgnoreCase)],
                User || other.User
            );
}
