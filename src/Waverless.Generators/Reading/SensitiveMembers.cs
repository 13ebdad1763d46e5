using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>
/// Finds the parameters and members that are marked <c>[Sensitive]</c> in the input and output of a
/// method.
/// </summary>
internal static class SensitiveMembers
{
    private const string Attribute = "Waverless.Functions.SensitiveAttribute";
    private const string JsonName = "System.Text.Json.Serialization.JsonPropertyNameAttribute";

    /// <summary>
    /// Returns the source code of a <c>.Sensitive(...)</c> call that lists the method's sensitive
    /// parameters and members. Empty if there are none.
    /// </summary>
    public static IEnumerable<string> Read(IMethodSymbol method)
    {
        var names = new List<string>();
        var seen = new HashSet<ITypeSymbol>(SymbolEqualityComparer.Default);
        foreach (var parameter in method.Parameters)
        {
            if (parameter.Find(Attribute) is not null)
            {
                names.Add(parameter.Name);
            }

            Find(parameter.Type, names, seen);
        }

        Find(method.ReturnType, names, seen);
        return names.Count == 0
            ? []
            : [$".Sensitive({string.Join(", ", names.Distinct().Select(Names.Literal))})"];
    }

    private static void Find(ITypeSymbol type, List<string> names, HashSet<ITypeSymbol> seen)
    {
        if (!seen.Add(type))
        {
            return;
        }

        if (type is IArrayTypeSymbol array)
        {
            Find(array.ElementType, names, seen);
            return;
        }

        if (type is not INamedTypeSymbol named)
        {
            return;
        }

        foreach (var part in named.TypeArguments)
        {
            Find(part, names, seen);
        }

        if (
            named.TypeKind is not (TypeKind.Class or TypeKind.Struct)
            || named.ContainingNamespace?.ToDisplayString().StartsWith("System") == true
        )
        {
            return;
        }

        // In a positional record, the attribute is on the constructor parameter, not on the property.
        var parameters = new HashSet<string>(
            named
                .InstanceConstructors.SelectMany(constructor => constructor.Parameters)
                .Where(parameter => parameter.Find(Attribute) is not null)
                .Select(parameter => parameter.Name),
            StringComparer.OrdinalIgnoreCase
        );
        for (INamedTypeSymbol? owner = named; owner is not null; owner = owner.BaseType)
        {
            foreach (var property in owner.GetMembers().OfType<IPropertySymbol>())
            {
                if (property.Find(Attribute) is not null || parameters.Contains(property.Name))
                {
                    names.Add(
                        property.Find(JsonName)?.ConstructorArguments.FirstOrDefault().Value
                            as string
                            ?? property.Name
                    );
                }

                if (!property.IsStatic)
                {
                    Find(property.Type, names, seen);
                }
            }
        }
    }
}
