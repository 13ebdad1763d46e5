using System.Collections.Immutable;
using Waverless.Apps;
using Waverless.Runtime.Managed;

namespace Waverless.Functions;

/// <summary>Starts the function for HTTP requests.</summary>
[AttributeUsage(AttributeTargets.Method, Inherited = false)]
public sealed class HttpTriggerAttribute : Attribute, IFunctionMark
{
    /// <summary>Starts the function for HTTP requests to <c>/{app}/{function}</c>.</summary>
    /// <param name="verbs">HTTP methods. Default: GET and POST.</param>
    public HttpTriggerAttribute(params HttpVerb[] verbs) =>
        Verbs = verbs is { Length: > 0 } ? [.. verbs] : [HttpVerb.Get, HttpVerb.Post];

    /// <summary>Starts the function for HTTP requests that match a route template.</summary>
    /// <param name="route">
    /// ASP.NET Core route template, relative to the app's path. In the app <c>hr</c>, the template
    /// <c>employees/{id:int}/claims</c> matches <c>/hr/employees/7/claims</c>, and an empty template
    /// matches <c>/hr</c>. A template that begins with a slash is not prefixed with the app's name.
    /// </param>
    /// <param name="verbs">HTTP methods. Default: GET and POST.</param>
    public HttpTriggerAttribute(string route, params HttpVerb[] verbs)
        : this(verbs) => Route = route;

    /// <summary>HTTP methods that start the function.</summary>
    public ImmutableArray<HttpVerb> Verbs { get; }

    /// <summary>
    /// Route of the requests. Null for requests to <c>/{app}/{function}</c>.
    /// </summary>
    public string? Route { get; }

    /// <summary>
    /// Whether callers can turn a request into a job with the header <c>Prefer: respond-async</c>.
    /// </summary>
    /// <value>Default: true.</value>
    public bool RespondAsync { get; set; } = true;

    void IFunctionSetting.ApplyTo(SettingTarget target)
    {
        foreach (var verb in Verbs)
        {
            _ = Route is null ? target.Function.Http(verb) : target.Function.Http(verb, Route);
        }

        if (!RespondAsync)
        {
            target.Function.DisableRespondAsync();
        }
    }
}
