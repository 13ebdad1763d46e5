using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Reads parameters that receive a part of the key that triggered the function.</summary>
internal static class PartArgument
{
    private const string Keys = "global::Waverless.Runtime.FunctionContextKeyExtensions";

    /// <summary>Reads a parameter that has the same name as a placeholder in a key pattern.</summary>
    /// <param name="parameter">The parameter.</param>
    /// <param name="isAlwaysThere">Whether all key patterns contain the placeholder.</param>
    /// <param name="why">
    /// Reason why the parameter is invalid, as a clause that completes the error message "the parameter
    /// has the name of a placeholder, but ...". Null if the parameter is valid.
    /// </param>
    public static Argument? Read(Parameter parameter, bool isAlwaysThere, out string? why)
    {
        var type = ParameterShape.Underlying(parameter.Type) ?? parameter.Type;
        if (!IsParsable(type))
        {
            why =
                "its type does not implement ISpanParsable; expected a type such as string, int or Guid";
            return null;
        }

        why = null;
        var (whole, part) = (Names.Of(parameter.Type), Names.Of(type));
        var name = Names.Literal(parameter.Name);
        if (!ParameterShape.IsOptional(parameter))
        {
            why = isAlwaysThere
                ? null
                : "some key patterns of the function lack that placeholder; expected a nullable parameter";
            return why is null
                ? new Argument(whole, $"{Keys}.GetKeyPart<{part}>(context, {name})")
                : null;
        }

        var found = $"{Keys}.TryGetKeyPart<{part}>(context, {name}, out var part_{parameter.Name})";
        var substitute = ParameterShape.DefaultValueOf(parameter);
        return new Argument(whole, $"{found} ? part_{parameter.Name} : {substitute}");
    }

    private static bool IsParsable(ITypeSymbol type) =>
        type.AllInterfaces.Any(one =>
            one is { Name: "ISpanParsable", TypeArguments: [var self] }
            && one.ContainingNamespace.ToDisplayString() == "System"
            && SymbolEqualityComparer.Default.Equals(self, type)
        );
}
