using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Creates arguments whose values come from the query string.</summary>
internal static class QueryArgument
{
    private const string Query = "global::Waverless.Runtime.FunctionContextQueryExtensions";

    /// <summary>Returns whether a parameter can be read from a query string.</summary>
    public static bool CanRead(Parameter parameter) => IsSimple(TypeOf(parameter));

    /// <summary>Returns whether a parameter is an array of simple values.</summary>
    public static bool IsArray(Parameter parameter) =>
        parameter.Type is IArrayTypeSymbol { IsSZArray: true, ElementType: var element }
        && element.SpecialType != SpecialType.System_Byte
        && IsSimple(element);

    /// <summary>Reads the argument from the query string.</summary>
    public static Argument Read(Parameter parameter)
    {
        var type = Names.Of(parameter.Type);
        return ParameterShape.IsOptional(parameter)
            ? OrElse(parameter, new Argument(type, ParameterShape.DefaultValueOf(parameter)))
            : new Argument(type, $"{Query}.GetQuery{Call(parameter)})");
    }

    /// <summary>
    /// Returns an argument that is read from the query string or from the payload, depending on the request.
    /// </summary>
    public static Argument OrPayload(Parameter parameter, Argument payload)
    {
        var name = Names.Literal(parameter.Name);
        if (IsArray(parameter))
        {
            var isQueried =
                $"{Names.Binding}.IsQueryArray(context, {name}, {RequestArgument.IsOptional(parameter)})";
            return payload with
            {
                Value =
                    $"{isQueried} ? {RequestArgument.ArrayOf(parameter, "Query")} : {payload.Value}",
            };
        }

        var missing = ParameterShape.IsOptional(parameter)
            ? ParameterShape.DefaultValueOf(parameter)
            : Read(parameter).Value;
        var isPayload =
            $"{Names.Binding}.IsPayloadArgument<{Names.Of(TypeOf(parameter))}>(context)";
        return OrElse(
            parameter,
            payload with
            {
                Value = $"!{isPayload} ? {missing} : {payload.Value}",
            }
        );
    }

    private static Argument OrElse(Parameter parameter, Argument other)
    {
        var found = $"{Query}.TryGetQuery{Call(parameter)}, out var query_{parameter.Name})";
        return other with { Value = $"{found} ? query_{parameter.Name} : {other.Value}" };
    }

    private static bool IsSimple(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Enum
        || type.AllInterfaces.Any(one =>
            one is { Name: "IParsable", TypeArguments: [var self] }
            && one.ContainingNamespace.ToDisplayString() == "System"
            && SymbolEqualityComparer.Default.Equals(self, type)
        );

    private static string Call(Parameter parameter)
    {
        var type = TypeOf(parameter);
        var kind = type.TypeKind == TypeKind.Enum ? "Enum" : "Value";
        return $"{kind}<{Names.Of(type)}>(context, {Names.Literal(parameter.Name)}";
    }

    private static ITypeSymbol TypeOf(Parameter parameter) =>
        ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
}
