using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>Creates the parsers of the types that minimal APIs read from a string.</summary>
internal static class QueryParsers
{
    private const string Uri = "global::System.Uri";
    private const string Culture = "global::System.Globalization.CultureInfo.InvariantCulture";

    /// <summary>Returns an expression for the parser of a type. Null if the type has none.</summary>
    public static string? Of(ITypeSymbol type)
    {
        if (ParameterShape.Underlying(type) is { } inner)
        {
            return Of(inner) is { } parser
                ? $"{Names.Binding}.NullableParser<{Names.Of(inner)}>({parser})"
                : null;
        }

        var name = Names.Of(type);
        if (IsSimple(type))
        {
            return $"{Names.Binding}.{(type.TypeKind == TypeKind.Enum ? "Enum" : "Value")}Parser<{name}>()";
        }

        var call =
            name == Uri ? $"TryCreate(text!, {Uri}Kind.RelativeOrAbsolute"
            : HasTryParse(type, "string", "System.IFormatProvider") ? $"TryParse(text!, {Culture}"
            : HasTryParse(type, "string") ? "TryParse(text!"
            : null;
        return call is null
            ? null
            : $"static (string text, out {name} parsed) => {name}.{call}, out parsed!)";
    }

    /// <summary>Returns whether a type is an enum or implements <c>IParsable</c>.</summary>
    public static bool IsSimple(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Enum || Implements(type, "IParsable");

    /// <summary>Returns whether a type implements an interface of <c>System</c> for itself.</summary>
    public static bool Implements(ITypeSymbol type, string name) =>
        type.AllInterfaces.Any(one =>
            one.Name == name
            && one.TypeArguments is [var self]
            && one.ContainingNamespace.ToDisplayString() == "System"
            && SymbolEqualityComparer.Default.Equals(self, type)
        );

    private static bool HasTryParse(ITypeSymbol type, params string[] first)
    {
        bool Fits(IMethodSymbol method) =>
            method
                is {
                    IsStatic: true,
                    IsAbstract: false,
                    IsGenericMethod: false,
                    DeclaredAccessibility: Accessibility.Public,
                    ReturnType.SpecialType: SpecialType.System_Boolean,
                    Parameters: [.., { RefKind: RefKind.Out } result]
                }
            && SymbolEqualityComparer.Default.Equals(result.Type, type)
            && method
                .Parameters.Take(method.Parameters.Length - 1)
                .Select(one => one.Type.ToDisplayString().TrimEnd('?'))
                .SequenceEqual(first);

        for (var owner = type; owner is not null; owner = owner.BaseType)
        {
            if (owner.GetMembers("TryParse").OfType<IMethodSymbol>().Any(Fits))
            {
                return true;
            }
        }

        return false;
    }
}
