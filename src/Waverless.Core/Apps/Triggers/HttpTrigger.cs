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

    /// <summary>Whether the header <c>Prefer: respond-async</c> has no effect.</summary>
    internal bool IgnoresAsync { get; init; }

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
