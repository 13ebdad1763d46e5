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

    private const string FormType = "global::Microsoft.AspNetCore.Http.IForm";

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
    public static bool IsBody(Parameter parameter) => SourceOf(parameter) == "Body";

    /// <summary>Returns whether a parameter receives a form or a part of a form.</summary>
    public static bool IsForm(Parameter parameter) => SourceOf(parameter) == "Form";

    /// <summary>Returns the builder call that describes a parameter.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="part">Name of the request's part. Null for the whole body.</param>
    public static string Describe(Parameter parameter, string? part) =>
        $".Binds({(part is null ? "null" : $"{Part}.{part}")}, "
        + $"{Names.Literal(part is null ? "" : NameOf(parameter))}, typeof({Names.Of(parameter.Type)}), "
        + $"{IsOptional(parameter)})";

    /// <summary>Returns the C# literal that says whether a parameter is optional.</summary>
    public static string IsOptional(Parameter parameter) =>
        ParameterShape.IsOptional(parameter) ? "true" : "false";

    /// <summary>Returns whether a parameter is marked <c>[FromServices]</c>.</summary>
    public static bool IsService(Parameter parameter) => SourceOf(parameter) == "Services";

    /// <summary>
    /// Returns whether a parameter is bound to a part of the HTTP request other than the body, either
    /// by an attribute or because the route contains its name.
    /// </summary>
    public bool Contains(Parameter parameter) =>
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
    public Argument? Read(Parameter parameter, bool isHttp, out string need, out string? why)
    {
        var source = SourceOf(parameter) ?? "Route";
        var name = NameOf(parameter);
        need = source switch
        {
            "Header" => $".ReadsHeader({Names.Literal(name)})",
            "Form" => "",
            _ => ".ReadsQuery()",
        };
        need += isHttp ? Describe(parameter, source) : "";
        why = Validate(parameter, source, name, isHttp);
        if (why is not null)
        {
            return null;
        }

        var type = Names.Of(parameter.Type);
        return QueryArgument.IsArray(parameter) || QueryArgument.CanRead(parameter)
            ? QueryArgument.Read(parameter, source, name)
            : new Argument(
                type,
                $"{Names.Binding}.GetFormArgument<{type}>(context, {Names.Literal(name)}, "
                    + $"{IsOptional(parameter)})"
            );
    }

    /// <summary>
    /// Returns the start of the C# call that adds a parameter to a client's request. The caller
    /// completes the argument list. Route values are sent as query parameters, because generated
    /// clients do not use routes.
    /// </summary>
    public static string InputOf(Parameter parameter) =>
        $"{(SourceOf(parameter) == "Header" ? "Header" : "Query")}({Names.Literal(NameOf(parameter))}";

    private string? Validate(Parameter parameter, string source, string name, bool isHttp) =>
        source is not ("Route" or "Query" or "Header" or "Form")
            ? $"is marked [From{source}], which functions do not support; expected [FromRoute], "
                + "[FromQuery], [FromHeader], [FromForm], [FromBody] or [FromServices]"
        : !QueryArgument.CanRead(parameter)
        && source != "Form"
        && (source == "Route" || !QueryArgument.IsArray(parameter))
            ? "receives a value from the request, but its type is not IParsable and has no TryParse; "
                + "expected a type such as string, int or an enum"
        : source == "Route" && !IsInRoute(name)
            ? $"receives the route value '{name}', but the route does not contain it"
        : !isHttp && !ParameterShape.IsOptional(parameter)
            ? "receives a value from HTTP requests, but the function has no HTTP trigger; expected "
                + "[HttpTrigger] or a nullable parameter"
        : null;

    private bool IsInRoute(string name) =>
        _names.Exists(known => string.Equals(known, name, StringComparison.OrdinalIgnoreCase));

    private static string NameOf(Parameter parameter) =>
        AttributeOf(parameter)
            ?.NamedArguments.FirstOrDefault(argument => argument.Key == "Name")
            .Value.Value as string
        ?? parameter.Name;

    private static string? SourceOf(Parameter parameter)
    {
        var name = AttributeOf(parameter)?.AttributeClass?.ToDisplayString();
        var isFormType =
            Names.Of(parameter.Type)
            is FormType + "File"
                or FormType + "FileCollection"
                or FormType + "Collection";
        return name?.Substring(
                Attributes.Length,
                name.Length - Attributes.Length - AttributeSuffix.Length
            ) ?? (isFormType ? "Form" : null);
    }

    private static AttributeData? AttributeOf(Parameter parameter) =>
        parameter.Attributes.FirstOrDefault(attribute =>
            attribute.AttributeClass?.ToDisplayString() is { } name
            && name.StartsWith(Attributes, StringComparison.Ordinal)
            && name.EndsWith(AttributeSuffix, StringComparison.Ordinal)
        );
}
