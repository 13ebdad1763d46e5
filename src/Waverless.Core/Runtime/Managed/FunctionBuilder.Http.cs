using System.ComponentModel;
using System.Reflection;
using Waverless.Apps;

namespace Waverless.Runtime.Managed;

public sealed partial class FunctionBuilder
{
    private readonly List<HttpTrigger> _http = [];
    private readonly List<string> _headers = [];
    private bool _readsQuery;
    private readonly List<object> _metadata = [];
    private readonly List<EndpointParameter> _parameters = [];
    private MethodInfo? _method;
    private bool _readsUser;
    private bool _ignoresRespondAsync;
    private bool _ignoresPayload;

    /// <summary>The user's delegate, which can differ from the handler that calls the delegate.</summary>
    internal Delegate? Code { get; set; }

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
    ) => WithMetadata(new AccessRule(policy, roles, schemes));

    /// <summary>
    /// Allows HTTP requests without authorization, even if the host requires it for functions.
    /// </summary>
    public FunctionBuilder AllowAnonymous() => WithMetadata(new AnonymousAccess());

    /// <summary>
    /// Adds metadata to the function's ASP.NET Core endpoints, such as an
    /// <c>EnableRateLimitingAttribute</c> or an <c>IEndpointFilter</c>. This metadata takes precedence
    /// over the attributes of the method and its class.
    /// </summary>
    /// <param name="items">The metadata.</param>
    public FunctionBuilder WithMetadata(params object[] items)
    {
        ArgumentNullException.ThrowIfNull(items);
        _metadata.AddRange(items);
        return this;
    }

    /// <summary>
    /// Makes the function ignore the header <c>Prefer: respond-async</c>, so that callers cannot turn
    /// a request into a job.
    /// </summary>
    public FunctionBuilder DisableRespondAsync()
    {
        _ignoresRespondAsync = true;
        return this;
    }

    /// <summary>
    /// Sets the method whose attributes become metadata of the function's endpoints. For generated code.
    /// </summary>
    /// <param name="method">The method. Null if trimming has removed its metadata.</param>
    /// <exception cref="ArgumentException"><paramref name="method"/> is null.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionBuilder DeclaredBy(MethodInfo? method)
    {
        _method = method ?? throw Invalid("The attributes of its method cannot be read.");
        return this;
    }

    /// <summary>Declares a parameter that receives a part of the request. For generated code.</summary>
    /// <param name="part">Part that contains the value. Null for the whole body.</param>
    /// <param name="name">Name of the value in the request.</param>
    /// <param name="type">Type of the parameter.</param>
    /// <param name="isOptional">Whether the value may be missing.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionBuilder Binds(RequestPart? part, string name, Type type, bool isOptional)
    {
        _parameters.Add(new EndpointParameter(part, name, type, isOptional));
        return this;
    }

    /// <summary>
    /// Declares that the function does not read the body of HTTP requests. For generated code.
    /// </summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public FunctionBuilder IgnoresPayload()
    {
        _ignoresPayload = true;
        return this;
    }

    private EndpointDeclaration DeclareEndpoint()
    {
        var endpoint = new EndpointDeclaration
        {
            Method = _method,
            Class = _method?.DeclaringType,
            Metadata = [.. _metadata],
            IsWorkflow = _isWorkflow,
            HasOnlyGet = _http.TrueForAll(http => http.Verb == HttpVerb.Get),
            Parameters = [.. _parameters],
        };
        return Code is null || _http.Count == 0 ? endpoint : endpoint.For(Code);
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
