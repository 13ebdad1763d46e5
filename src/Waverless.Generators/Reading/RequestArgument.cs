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

    private RequestArgument(List<string>? names) => RouteNames = names;

    /// <inheritdoc cref="BindingRules.RouteNames"/>
    public IReadOnlyList<string>? RouteNames { get; }

    /// <summary>Reads the route of a method and reports an invalid one.</summary>
    public static RequestArgument Of(IMethodSymbol method, List<Finding> findings)
    {
        if (method.Find(Names.Http) is not { } trigger || RouteOf(trigger) is not { } route)
        {
            return new RequestArgument(null);
        }

        if (RouteSyntax.Read(route, out var names) is { } reason)
        {
            findings.Add(
                Finding.At(Rules.BadRoute, Names.LocationOf(trigger, method), route, reason)
            );
        }

        return new RequestArgument(names);
    }

    /// <summary>Returns the route of an HTTP trigger. Null if it has none.</summary>
    public static string? RouteOf(AttributeData trigger) =>
        trigger.ConstructorArguments.FirstOrDefault() is { Kind: TypedConstantKind.Primitive } first
            ? first.Value as string
            : null;

    /// <summary>Returns whether a parameter is marked <c>[FromBody]</c>.</summary>
    public static bool IsBody(Parameter parameter) => SourceOf(parameter) == "Body";

    /// <summary>Returns the facts that select a part of the request.</summary>
    public static ParameterFacts FactsOf(Parameter parameter) =>
        new(
            NameOf(parameter),
            Names.Of(parameter.Type).Replace("global::", ""),
            SourceOf(parameter)
        );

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
        new BindingRules { RouteNames = RouteNames }.PartOf(FactsOf(parameter)) is not null;

    /// <summary>Creates the argument of a parameter.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="source">Name of the request's part.</param>
    /// <param name="isDescribed">Whether the host needs a description of the parameter.</param>
    /// <param name="need">Builder call that declares what the function reads.</param>
    public static Argument Read(
        Parameter parameter,
        string source,
        bool isDescribed,
        out string need
    )
    {
        var name = NameOf(parameter);
        need = source switch
        {
            "Header" => $".ReadsHeader({Names.Literal(name)})",
            "Form" => "",
            _ => ".ReadsQuery()",
        };
        need += isDescribed ? Describe(parameter, source) : "";
        var type = Names.Of(parameter.Type);
        var value =
            QueryArgument.FormOf(parameter) != TextForm.None
                ? QueryArgument.Read(parameter, source, name)
                : new Argument(
                    type,
                    $"{Names.Binding}.GetFormArgument<{type}>(context, {Names.Literal(name)}, "
                        + $"{IsOptional(parameter)})"
                );

        // Clients send route values as query parameters, because they do not use routes.
        var input = $"{(source == "Header" ? "Header" : "Query")}({Names.Literal(name)}";
        return value with { Source = source == "Form" ? Argument.Form : input };
    }

    private static string NameOf(Parameter parameter) =>
        AttributeOf(parameter)
            ?.NamedArguments.FirstOrDefault(argument => argument.Key == "Name")
            .Value.Value as string
        ?? parameter.Name;

    private static string? SourceOf(Parameter parameter)
    {
        var name = AttributeOf(parameter)?.AttributeClass?.ToDisplayString();
        return name?.Substring(
            Attributes.Length,
            name.Length - Attributes.Length - AttributeSuffix.Length
        );
    }

    private static AttributeData? AttributeOf(Parameter parameter) =>
        parameter.Attributes.FirstOrDefault(attribute =>
            attribute.AttributeClass?.ToDisplayString() is { } name
            && name.StartsWith(Attributes, StringComparison.Ordinal)
            && name.EndsWith(AttributeSuffix, StringComparison.Ordinal)
        );
}
