using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Template;
using Waverless.Apps;
using Waverless.Runtime;
using Waverless.Runtime.Managed;

namespace Waverless.AspNetCore.Endpoints;

/// <summary>The endpoint of a .NET function for one HTTP trigger.</summary>
/// <param name="function">Address of the function.</param>
/// <param name="trigger">Trigger with the method and the route.</param>
/// <param name="declared">The function's method, metadata and parameters.</param>
internal sealed class OwnRoute(
    FunctionAddress function,
    HttpTrigger trigger,
    EndpointDeclaration declared
)
{
    public FunctionAddress Function => function;

    public HttpTrigger Trigger => trigger;

    public EndpointDeclaration Declared => declared;

    /// <summary>Whether a named limit can refuse requests.</summary>
    public bool IsLimited { get; init; }

    /// <summary>Whether a request starts a run, whose parts the function receives.</summary>
    public bool Splits { get; init; }

    /// <summary>False for a function that reads the request only through its context.</summary>
    public bool HasParameters { get; } = !declared.Parameters.IsEmpty;

    /// <summary>The parameter that receives the whole body. Null if there is none.</summary>
    public EndpointParameter? Body { get; } =
        declared.Parameters.FirstOrDefault(one => one.Part is null);

    public bool ReadsForm { get; } = declared.Parameters.Any(one => one.Part == RequestPart.Form);

    /// <summary>Whether the function can send its response in parts.</summary>
    public bool MayStream { get; } = ReturnTypes.MayStream(declared.Method);

    /// <summary>Whether the function always sends its response in parts.</summary>
    public bool Streams { get; } = ReturnTypes.Streams(declared.Method);

    /// <summary>Whether the body must be JSON. This includes a string.</summary>
    public bool TakesJson => !Splits && (Body is { IsJson: true } || Body?.Type == typeof(string));

    /// <summary>The complete route, beginning with a slash.</summary>
    public string Path { get; } = trigger.PathOf(function);

    /// <summary>HTTP methods that the route accepts. A GET route also accepts HEAD.</summary>
    public IReadOnlyList<string> Methods { get; } =
        trigger.Verb == HttpVerb.Get ? [HttpMethods.Get, HttpMethods.Head] : [trigger.Method];

    /// <summary>The complete metadata of the endpoint. Empty until the endpoint is built.</summary>
    public IList<object> Metadata { get; set; } = [];

    /// <summary>Whether the endpoint has filters that run with the function.</summary>
    public bool HasFilters { get; set; }

    /// <summary>Matches request paths against the route, ignoring parameter constraints.</summary>
    public TemplateMatcher Template =>
        field ??= new TemplateMatcher(TemplateParser.Parse(Path), new RouteValueDictionary());

    /// <summary>Creates the exception for a function that cannot be mapped.</summary>
    public InvalidOperationException Invalid(string reason) =>
        new($"The function '{function}' {reason}");
}
