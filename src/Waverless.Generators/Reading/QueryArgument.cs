using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Creates arguments whose values come from the query string.</summary>
internal static class QueryArgument
{
    private const string Query = "global::Waverless.Runtime.FunctionContextQueryExtensions";

    /// <summary>Returns whether a parameter can be read from a query string.</summary>
    public static bool CanRead(IParameterSymbol parameter)
    {
        var type = TypeOf(parameter);
        return type.TypeKind == TypeKind.Enum
            || type.AllInterfaces.Any(one =>
                one is { Name: "IParsable", TypeArguments: [var self] }
                && one.ContainingNamespace.ToDisplayString() == "System"
                && SymbolEqualityComparer.Default.Equals(self, type)
            );
    }

    /// <summary>Reads the argument from the query string.</summary>
    public static Argument Read(IParameterSymbol parameter)
    {
        var type = Names.Of(parameter.Type);
        return ParameterShape.IsOptional(parameter)
            ? OrElse(parameter, new Argument(type, ParameterShape.DefaultValueOf(parameter)))
            : new Argument(type, $"{Query}.GetQuery{Call(parameter)})");
    }

    /// <summary>
    /// Returns an argument that is read from the query string, with <paramref name="other"/> as the fallback
    /// if the query string lacks the value.
    /// </summary>
    public static Argument OrElse(IParameterSymbol parameter, Argument other)
    {
        var found = $"{Query}.TryGetQuery{Call(parameter)}, out var query_{parameter.Name})";
        return other with { Value = $"{found} ? query_{parameter.Name} : {other.Value}" };
    }

    private static string Call(IParameterSymbol parameter)
    {
        var type = TypeOf(parameter);
        var kind = type.TypeKind == TypeKind.Enum ? "Enum" : "Value";
        return $"{kind}<{Names.Of(type)}>(context, {Names.Literal(parameter.Name)}";
    }

    private static ITypeSymbol TypeOf(IParameterSymbol parameter) =>
        ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
}
