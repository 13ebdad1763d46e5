using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;
using Waverless.Runtime.Managed;

namespace Waverless.Generators.Reading;

/// <summary>
/// Creates the arguments for parameters that are bound to a route value, a query parameter or a
/// header of an HTTP request.
/// </summary>
internal sealed class RequestArgument
{
    private const string Attributes = "Microsoft.AspNetCore.Mvc.From";
    private const string AttributeSuffix = "Attribute";
    private const string Part = "global::Waverless.Runtime.RequestPart";
    private const string Values = "global::Waverless.Runtime.FunctionContextRequestExtensions";

    private readonly List<string> _names = [];

    private RequestArgument(bool hasRoute) => HasRoute = hasRoute;

    /// <summary>Whether the function's HTTP trigger specifies a route template.</summary>
    public bool HasRoute { get; }

    /// <summary>Reads the route of a method and reports an invalid one.</summary>
    public static RequestArgument Of(IMethodSymbol method, List<Finding> findings)
    {
        if (method.Find(Names.Http) is not { } trigger || RouteOf(trigger) is not { } route)
        {
            return new RequestArgument(hasRoute: false);
        }

        var all = new RequestArgument(hasRoute: true);
        if (RouteSyntax.Read(route, out var names) is { } why)
        {
            findings.Add(Finding.At(Rules.BadRoute, Names.LocationOf(trigger, method), route, why));
        }

        all._names.AddRange(names);
        return all;
    }

    /// <summary>Returns the route of an HTTP trigger. Null if it has none.</summary>
    public static string? RouteOf(AttributeData trigger) =>
        trigger.ConstructorArguments.FirstOrDefault() is { Kind: TypedConstantKind.Primitive } first
            ? first.Value as string
            : null;

    /// <summary>Returns whether a parameter is marked <c>[FromBody]</c>.</summary>
    public static bool IsBody(IParameterSymbol parameter) => SourceOf(parameter) == "Body";

    /// <summary>Returns whether a parameter is marked <c>[FromServices]</c>.</summary>
    public static bool IsService(IParameterSymbol parameter) => SourceOf(parameter) == "Services";

    /// <summary>
    /// Returns whether a parameter is bound to a part of the HTTP request other than the body, either
    /// by an attribute or because the route contains its name.
    /// </summary>
    public bool Contains(IParameterSymbol parameter) =>
        SourceOf(parameter) is { } source
            ? source is not ("Body" or "Services")
            : IsInRoute(parameter.Name);

    /// <summary>Creates the argument of a parameter.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="isHttp">Whether HTTP requests start the function.</param>
    /// <param name="need">Builder call that declares what the function reads.</param>
    /// <param name="why">
    /// Reason why the parameter is invalid, as a phrase that completes "the parameter ...". Null if
    /// it is valid.
    /// </param>
    public Argument? Read(IParameterSymbol parameter, bool isHttp, out string need, out string? why)
    {
        var source = SourceOf(parameter) ?? "Route";
        var name = NameOf(parameter);
        need = source == "Header" ? $".ReadsHeader({Names.Literal(name)})" : ".ReadsQuery()";
        why = Validate(parameter, source, name, isHttp);
        if (why is not null)
        {
            return null;
        }

        var type = Names.Of(parameter.Type);
        var value = ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
        var kind = value.TypeKind == TypeKind.Enum ? "Enum" : "Value";
        var call = $"{kind}<{Names.Of(value)}>(context, {Part}.{source}, {Names.Literal(name)}";
        if (!ParameterShape.IsOptional(parameter))
        {
            return new Argument(type, $"{Values}.GetRequest{call})");
        }

        var local = $"value_{parameter.Name}";
        var substitute = ParameterShape.DefaultValueOf(parameter);
        return new Argument(
            type,
            $"{Values}.TryGetRequest{call}, out var {local}) ? {local} : {substitute}"
        );
    }

    /// <summary>
    /// Returns the start of the C# call that adds a parameter to a client's request. The caller
    /// completes the argument list. Route values are sent as query parameters, because generated
    /// clients do not use routes.
    /// </summary>
    public static string InputOf(IParameterSymbol parameter) =>
        $"{(SourceOf(parameter) == "Header" ? "Header" : "Query")}({Names.Literal(NameOf(parameter))}";

    private string? Validate(IParameterSymbol parameter, string source, string name, bool isHttp) =>
        source is not ("Route" or "Query" or "Header")
            ? $"is marked [From{source}], which functions do not support; expected [FromRoute], "
                + "[FromQuery], [FromHeader], [FromBody] or [FromServices]"
        : !QueryArgument.CanRead(parameter)
            ? "receives a value from the request, but its type is not IParsable; expected a type such "
                + "as string, int, Guid or an enum"
        : source == "Route" && !IsInRoute(name)
            ? $"receives the route value '{name}', but the route does not contain it"
        : !isHttp && !ParameterShape.IsOptional(parameter)
            ? "receives a value from HTTP requests, but the function has no HTTP trigger; expected "
                + "[HttpTrigger] or a nullable parameter"
        : null;

    private bool IsInRoute(string name) =>
        _names.Exists(known => string.Equals(known, name, StringComparison.OrdinalIgnoreCase));

    private static string NameOf(IParameterSymbol parameter) =>
        AttributeOf(parameter)
            ?.NamedArguments.FirstOrDefault(argument => argument.Key == "Name")
            .Value.Value as string
        ?? parameter.Name;

    private static string? SourceOf(IParameterSymbol parameter)
    {
        var name = AttributeOf(parameter)?.AttributeClass?.ToDisplayString();
        return name?.Substring(
            Attributes.Length,
            name.Length - Attributes.Length - AttributeSuffix.Length
        );
    }

    private static AttributeData? AttributeOf(IParameterSymbol parameter) =>
        parameter
            .GetAttributes()
            .FirstOrDefault(attribute =>
                attribute.AttributeClass?.ToDisplayString() is { } name
                && name.StartsWith(Attributes, StringComparison.Ordinal)
                && name.EndsWith(AttributeSuffix, StringComparison.Ordinal)
            );
}
