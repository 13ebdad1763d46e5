namespace Waverless.Apps;

/// <summary>An HTTP method that calls a function.</summary>
/// <param name="Verb">HTTP method.</param>
/// <param name="Call">How the request is passed to the function.</param>
public sealed record HttpTrigger(HttpVerb Verb, CallKind Call)
{
    /// <summary>
    /// Route of the requests, such as <c>employees/{id:int}/claims</c>. The route is relative to the
    /// app, unless it begins with a slash. An empty string means <c>/{app}</c>. Null means
    /// <c>/{app}/{function}</c>.
    /// </summary>
    public string? Route { get; init; }

    /// <summary>
    /// Whether the function's output begins with HTTP headers, as in a CGI program.
    /// </summary>
    internal bool IsCgi { get; init; }

    /// <summary>Whether the manifest sets <c>answer</c>.</summary>
    internal bool HasAnswer { get; init; }

    /// <summary>Whether the header <c>Prefer: respond-async</c> has no effect.</summary>
    internal bool IgnoresAsync { get; init; }

    /// <summary>Whether the trigger comes from <c>http.any</c>.</summary>
    internal bool IsAny { get; init; }

    /// <summary>The setting <c>paths</c>. Null for the runtime's default.</summary>
    internal bool? OwnsPaths { get; init; }

    /// <summary>The setting <c>stream</c>. Null for the runtime's default.</summary>
    internal StreamMode? Stream { get; init; }

    /// <summary>Name of the method in an HTTP request, for example <c>GET</c>.</summary>
    public string Method =>
        Verb switch
        {
            HttpVerb.Get => "GET",
            HttpVerb.Post => "POST",
            HttpVerb.Put => "PUT",
            HttpVerb.Delete => "DELETE",
            _ => "PATCH",
        };

    /// <summary>Returns the full path template of the trigger, including any route parameters.</summary>
    /// <param name="function">Address of the function.</param>
    internal string PathOf(FunctionAddress function) =>
        Route is null ? $"/{function}"
        : Route.Length == 0 ? $"/{function.App}"
        : Route.StartsWith('/') ? Route
        : $"/{function.App}/{Route}";
}

/// <summary>Whether a guest reads and writes bodies while they are transferred.</summary>
internal enum StreamMode
{
    Off,
    On,

    /// <summary>Like <see cref="On"/>, and the node never waits for a whole request body.</summary>
    Duplex,
}
