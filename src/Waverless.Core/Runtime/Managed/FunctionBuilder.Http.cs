using Waverless.Apps;

namespace Waverless.Runtime.Managed;

public sealed partial class FunctionBuilder
{
    private readonly List<HttpTrigger> _http = [];
    private readonly List<string> _headers = [];
    private bool _readsQuery;
    private readonly List<AccessRule> _access = [];
    private bool _readsUser;
    private bool _allowsAnonymous;

    private static string Verbs => string.Join(", ", Enum.GetNames<HttpVerb>());

    /// <summary>Adds a trigger for HTTP GET. The payload is the raw query string.</summary>
    public FunctionBuilder Get() => Http(HttpVerb.Get);

    /// <summary>Adds a trigger for HTTP GET requests with a route.</summary>
    /// <param name="route"><inheritdoc cref="Http(HttpVerb, string)" path="/param[@name='route']"/></param>
    public FunctionBuilder Get(string route) => Http(HttpVerb.Get, route);

    /// <summary>Adds a trigger for HTTP POST. The payload is the request body.</summary>
    public FunctionBuilder Post() => Http(HttpVerb.Post);

    /// <summary>Adds a trigger for HTTP POST requests with a route.</summary>
    /// <param name="route"><inheritdoc cref="Http(HttpVerb, string)" path="/param[@name='route']"/></param>
    public FunctionBuilder Post(string route) => Http(HttpVerb.Post, route);

    /// <summary>Adds a trigger for an HTTP method.</summary>
    /// <param name="verb">HTTP method. Adding the same method again has no effect.</param>
    public FunctionBuilder Http(HttpVerb verb) => Add(verb, null);

    /// <summary>Adds a trigger for requests with an HTTP method and a route.</summary>
    /// <param name="verb">HTTP method.</param>
    /// <param name="route">
    /// ASP.NET Core route template. The route is prefixed with the app name unless it begins with a
    /// slash. For example, in the app <c>hr</c>, <c>employees/{id:int}</c> matches
    /// <c>/hr/employees/7</c>, and an empty route matches <c>/hr</c>. Route values are bound to the
    /// function's parameters by name.
    /// </param>
    public FunctionBuilder Http(HttpVerb verb, string route)
    {
        ArgumentNullException.ThrowIfNull(route);
        return RouteSyntax.Read(route, out _) is { } why
            ? throw Invalid(
                $"The route '{route}' {why}; expected a route such as 'orders/{{id:int}}'."
            )
            : Add(verb, route);
    }

    /// <summary>
    /// Declares that the function reads parameters from the query string, even if the request has a
    /// body. With this declaration, the query string is never used as the payload. Functions whose
    /// parameters are bound by name declare this implicitly.
    /// </summary>
    public FunctionBuilder ReadsQuery()
    {
        _readsQuery = true;
        return this;
    }

    /// <summary>
    /// Declares that the function reads a header of HTTP requests through its context. Functions
    /// with a parameter for the header declare this implicitly.
    /// </summary>
    /// <param name="name">Name of the header. Case-insensitive.</param>
    public FunctionBuilder ReadsHeader(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        _headers.Add(name);
        return this;
    }

    /// <summary>
    /// Declares that the function reads <see cref="FunctionContext.User"/>. Functions with a
    /// <c>ClaimsPrincipal</c> parameter declare this implicitly.
    /// </summary>
    public FunctionBuilder ReadsUser()
    {
        _readsUser = true;
        return this;
    }

    /// <summary>
    /// Requires authorization for HTTP requests to the function, using the host's ASP.NET Core
    /// authorization. Has no effect on messages, timers and calls by other functions.
    /// </summary>
    /// <param name="policy">Name of the policy. Null for the host's default policy.</param>
    /// <param name="roles">Comma-separated roles. The user must have at least one of them.</param>
    /// <param name="schemes">Authentication schemes, separated by commas.</param>
    public FunctionBuilder RequireAuthorization(
        string? policy = null,
        string? roles = null,
        string? schemes = null
    )
    {
        _access.Add(new AccessRule(policy, roles, schemes));
        return this;
    }

    /// <summary>
    /// Allows HTTP requests without authorization, even if the host requires it for functions.
    /// </summary>
    public FunctionBuilder AllowAnonymous()
    {
        _allowsAnonymous = true;
        return this;
    }

    private FunctionBuilder Add(HttpVerb verb, string? route)
    {
        if (!Enum.IsDefined(verb))
        {
            throw Invalid($"'{verb}' is not an HTTP method; expected one of {Verbs}.");
        }

        var trigger = new HttpTrigger(verb, CallKind.Indirect) { Route = route };
        if (!_http.Contains(trigger))
        {
            _http.Add(trigger);
        }

        return this;
    }
}
