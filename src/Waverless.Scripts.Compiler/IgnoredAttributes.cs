namespace Waverless.Scripts.Compiler;

/// <summary>Rejects attributes that would compile but have no effect.</summary>
internal static class IgnoredAttributes
{
    /// <summary>Rejects attributes for source generators.</summary>
    public static void CheckMembers(INamedTypeSymbol type, Report report)
    {
        foreach (var member in type.GetMembers())
        {
            foreach (var attribute in member.GetAttributes())
            {
                var name = attribute.AttributeClass?.Name;
                if (
                    attribute.AttributeClass.Is(GeneratedRegexes.Attribute)
                    && member
                        is IMethodSymbol { IsPartialDefinition: false }
                            or IPropertySymbol { IsPartialDefinition: false }
                )
                {
                    report.Error(
                        PlaceOf(attribute),
                        "[GeneratedRegex] needs a partial member without a body."
                    );
                }
                else if (
                    name
                    is "LibraryImportAttribute"
                        or "JSImportAttribute"
                        or "JSExportAttribute"
                        or "LoggerMessageAttribute"
                )
                {
                    report.Error(
                        PlaceOf(attribute),
                        $"{name} needs a source generator, which does not run for scripts. Remove it."
                    );
                }
            }
        }
    }

    /// <summary>Rejects other serializers' attributes on the script's types of inputs and results.</summary>
    public static void CheckJson(IMethodSymbol function, Report report)
    {
        var open = new Queue<ITypeSymbol?>([
            function.ReturnType,
            .. function.Parameters.Select(one => one.Type),
        ]);
        var seen = new HashSet<ISymbol>(SymbolEqualityComparer.Default);
        while (open.TryDequeue(out var next))
        {
            if (next is IArrayTypeSymbol array)
            {
                open.Enqueue(array.ElementType);
            }

            if (next is not INamedTypeSymbol named)
            {
                continue;
            }

            named.TypeArguments.ToList().ForEach(open.Enqueue);
            var type = named.OriginalDefinition;
            if (
                SymbolEqualityComparer.Default.Equals(
                    type.ContainingAssembly,
                    function.ContainingAssembly
                ) && seen.Add(type)
            )
            {
                open.Enqueue(type.BaseType);
                CheckSerializer(type, report);
                foreach (
                    var member in type.GetMembers()
                        .Where(one => one.DeclaredAccessibility == Accessibility.Public)
                )
                {
                    if (CheckSerializer(member, report) && !member.IsStatic)
                    {
                        open.Enqueue(
                            (member as IPropertySymbol)?.Type ?? (member as IFieldSymbol)?.Type
                        );
                    }
                }
            }
        }
    }

    /// <summary>Returns false if the JSON omits the symbol or uses a converter for it.</summary>
    private static bool CheckSerializer(ISymbol symbol, Report report)
    {
        var attributes = symbol.GetAttributes();
        if (Has("JsonIgnore") || Has("JsonConverter"))
        {
            return false;
        }

        foreach (var attribute in attributes)
        {
            if (FindEquivalent(attribute, symbol.Name) is { } name && !Has(name))
            {
                report.Error(
                    PlaceOf(attribute),
                    $"{attribute.AttributeClass} on '{symbol}' has no effect on a function's JSON. "
                        + $"Add [{name}] from System.Text.Json.Serialization."
                );
            }
        }

        return true;

        bool Has(string name) =>
            attributes.Any(one =>
                one.AttributeClass.Is($"System.Text.Json.Serialization.{name}Attribute")
            );
    }

    private static string? FindEquivalent(AttributeData attribute, string member)
    {
        var isRenamed = attribute
            .ConstructorArguments.Concat(attribute.NamedArguments.Select(one => one.Value))
            .Any(one =>
                one is { Kind: TypedConstantKind.Primitive, Value: string name }
                && !name.Equals(member, StringComparison.OrdinalIgnoreCase)
            );
        return attribute.AttributeClass?.ToString() switch
        {
            "System.Runtime.Serialization.DataMemberAttribute" when isRenamed => "JsonPropertyName",
            "System.Runtime.Serialization.EnumMemberAttribute" when isRenamed =>
                "JsonStringEnumMemberName",
            "System.Runtime.Serialization.IgnoreDataMemberAttribute" => "JsonIgnore",
            "Newtonsoft.Json.JsonPropertyAttribute" when isRenamed => "JsonPropertyName",
            "Newtonsoft.Json.JsonIgnoreAttribute" => "JsonIgnore",
            "Newtonsoft.Json.JsonConverterAttribute" => "JsonConverter",
            "Newtonsoft.Json.JsonRequiredAttribute" => "JsonRequired",
            _ => null,
        };
    }

    private static Location PlaceOf(AttributeData attribute) =>
        attribute.ApplicationSyntaxReference?.GetSyntax().GetLocation() ?? Location.None;
}
