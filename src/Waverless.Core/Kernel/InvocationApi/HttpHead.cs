using System.Collections.Immutable;

namespace Waverless.Invocations;

/// <summary>The query string and the headers of the HTTP request that called a function.</summary>
/// <param name="Query">The query string, without the question mark.</param>
/// <param name="Headers">
/// Headers in their original order. Values with the same name are joined, except for a wasi:http handler.
/// </param>
internal sealed record HttpHead(string Query, ImmutableArray<KeyValuePair<string, string>> Headers)
{
    /// <summary>
    /// Whether this instance contains only a query string and no headers. .NET functions get their
    /// headers from <see cref="RequestValues"/> instead.
    /// </summary>
    public bool IsQueryOnly => Headers.IsEmpty;

    /// <summary>The divided URL. Null if the function sees only the whole path.</summary>
    public HttpTarget? Target { get; init; }

    /// <summary>Creates an instance with a query string and no headers.</summary>
    public static HttpHead OfQuery(string query) => new(query, []);

    /// <summary>Returns whether a request uses a method without a body, such as GET.</summary>
    public static bool HasNoBody(InvocationRequest? request) =>
        request?.HttpMethod is { } method && HasNoBody(method);

    /// <summary>Returns whether the HTTP method is GET or HEAD, whose requests have no body.</summary>
    public static bool HasNoBody(string method) =>
        method.Equals("GET", StringComparison.OrdinalIgnoreCase)
        || method.Equals("HEAD", StringComparison.OrdinalIgnoreCase);
}
