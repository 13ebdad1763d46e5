using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Security.Claims;
using Waverless.Apps;
using Waverless.Invocations;

namespace Waverless.Runtime.Managed;

/// <summary>
/// Binds delegate parameters to parts of an HTTP request, based on the route or on the parameter's
/// attribute. Also records which parts of the request the function reads.
/// </summary>
[RequiresUnreferencedCode(DelegateBinding.ReflectionWarning)]
[RequiresDynamicCode(DelegateBinding.ReflectionWarning)]
internal sealed class RequestArguments
{
    private const string FormType = "Microsoft.AspNetCore.Http.IForm";

    private readonly FunctionDeclaration _declaration;
    private readonly List<string> _route = [];
    private readonly List<string> _headers = [];
    private readonly bool _hasPlainPath;
    private bool _readsUser;

    public RequestArguments(FunctionDeclaration declaration)
    {
        _declaration = declaration;
        foreach (var http in declaration.Manifest.Http)
        {
            if (http.Route is { } route)
            {
                RouteSyntax.Read(route, out var names);
                _route.AddRange(names);
                HasRoutes = true;
            }
            else
            {
                _hasPlainPath = true;
            }
        }
    }

    /// <summary>Whether the function has routes of its own.</summary>
    public bool HasRoutes { get; }

    /// <summary>Whether a parameter is read from the query string.</summary>
    public bool ReadsQuery { get; private set; }

    /// <summary>Descriptions of the parameters that were bound.</summary>
    public List<EndpointParameter> Bound { get; } = [];

    /// <summary>The request headers that the parameters need, and whether they need the user.</summary>
    public RequestNeeds Needs => new([.. _headers], _readsUser);

    /// <summary>
    /// Binds a parameter to a part of the HTTP request. Returns null if neither the route nor an
    /// attribute specifies which part the parameter receives.
    /// </summary>
    /// <exception cref="SignatureException">
    /// The parameter cannot be bound to the specified part.
    /// </exception>
    public ParameterBinder? TryBind(FunctionParameter parameter)
    {
        _readsUser |= parameter.Type == typeof(ClaimsPrincipal);
        var source = ParameterSource.Of(parameter.Declaration);
        var name = source?.Name ?? parameter.Declaration.Name;
        if (name is null || source?.Kind is ParameterSource.Body or ParameterSource.Services)
        {
            return null;
        }

        var isFormType =
            parameter.Type.FullName
            is FormType + "File"
                or FormType + "FileCollection"
                or FormType + "Collection";
        if (source is null && !isFormType && !IsInRoute(name))
        {
            return null;
        }

        var part =
            source is not null ? source.Part ?? throw Unknown(parameter, source)
            : isFormType ? RequestPart.Form
            : RequestPart.Route;
        Bound.Add(new EndpointParameter(part, name, parameter.Type, parameter.IsOptional));
        var isNamed = QueryArgument.CanBind(parameter) || QueryArgument.IsArray(parameter);
        Check(parameter, part, name, isNamed);
        if (!isNamed)
        {
            return (ParameterBinder)
                typeof(RequestArguments)
                    .GetMethod(nameof(BindForm), BindingFlags.Static | BindingFlags.NonPublic)!
                    .MakeGenericMethod(parameter.Type)
                    .Invoke(null, [name, parameter.IsOptional])!;
        }

        if (part == RequestPart.Header)
        {
            _headers.Add(name);
        }

        ReadsQuery |= part == RequestPart.Query || (part == RequestPart.Route && _hasPlainPath);
        var read = QueryArgument.Bind(parameter, part, name);
        return KeyPartArgument.TryBind(parameter, _declaration.Placeholders) is { } ofKey
            ? context => context.Trigger.IsKeyTrigger() ? ofKey(context) : read(context)
            : read;
    }

    /// <summary>Returns whether a parameter can be bound to the query string.</summary>
    public static bool IsNamed(FunctionParameter parameter) =>
        QueryArgument.CanBind(parameter)
        && ParameterSource.Of(parameter.Declaration)?.Kind != ParameterSource.Body;

    /// <summary>
    /// Returns whether a parameter can be bound to the repeated values of a query parameter.
    /// </summary>
    public static bool IsList(FunctionParameter parameter) =>
        QueryArgument.IsArray(parameter)
        && ParameterSource.Of(parameter.Declaration)?.Kind != ParameterSource.Body;

    private static ParameterBinder BindForm<T>(string name, bool isOptional) =>
        context => context.GetFormArgument<T>(name, isOptional);

    private bool IsInRoute(string name) => _route.Contains(name, StringComparer.OrdinalIgnoreCase);

    private void Check(FunctionParameter parameter, RequestPart part, string name, bool isNamed)
    {
        if (
            part == RequestPart.Route
                ? !QueryArgument.CanBind(parameter)
                : !isNamed && part != RequestPart.Form
        )
        {
            throw new SignatureException(
                $"The parameter {parameter} receives a value from the request, but its type does not "
                    + "implement IParsable or TryParse; expected a type such as string, int or an enum."
            );
        }

        if (part == RequestPart.Route && !IsInRoute(name))
        {
            throw new SignatureException(
                $"The parameter {parameter} receives the route value '{name}', but no route of the "
                    + $"function contains it; expected a route such as 'orders/{{{name}}}'."
            );
        }

        if (_declaration.Manifest.Http.IsEmpty && !parameter.IsOptional)
        {
            throw new SignatureException(
                $"The parameter {parameter} receives a value from HTTP requests, but no request starts "
                    + "the function; expected an HTTP trigger or a nullable parameter."
            );
        }
    }

    private static SignatureException Unknown(
        FunctionParameter parameter,
        ParameterSource source
    ) =>
        new(
            $"The parameter {parameter} is marked [From{source.Kind}], which functions do not support; "
                + "expected [FromRoute], [FromQuery], [FromHeader], [FromForm], [FromBody] or [FromServices]."
        );
}
