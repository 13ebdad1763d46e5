using System.Globalization;
using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>Writes code that creates the attributes of a method, which then apply themselves.</summary>
internal static class SettingsReader
{
    public static IEnumerable<string> Read(IMethodSymbol method, PartitionReader partition)
    {
        var calls =
            from source in SourcesOf(method)
            let attributes = SettingsOf(source)
                .Select(one =>
                    SymbolEqualityComparer.Default.Equals(source, method)
                    || IsVisible(one, method.ContainingAssembly)
                        ? CodeOf(
                            one,
                            one.Is(Names.PartitionBy) ? partition.PlaceOfRenamed(one) : []
                        )
                        : Names.Literal(NameOf(one))
                )
                .Distinct()
                .ToList()
            where attributes.Count > 0
            let kind = source is ITypeSymbol ? "Class"
            : source.ContainingType.TypeKind == TypeKind.Interface
            && !SymbolEqualityComparer.Default.Equals(source, method)
                ? "Interface"
            : "Method"
            select $".DeclaresAttributes(global::System.AttributeTargets.{kind}, "
                + $"{string.Join(", ", attributes)})";
        return [string.Concat(calls), .. partition.Read()];
    }

    /// <summary>Returns a method, its bases, its interface methods and its classes, nearest first.</summary>
    public static List<ISymbol> SourcesOf(IMethodSymbol method)
    {
        var sources = new List<ISymbol>();
        for (var one = method; one is not null; one = one.OverriddenMethod)
        {
            sources.Add(one);
        }

        var implemented =
            from contract in method.ContainingType.AllInterfaces
            from member in contract.GetMembers(method.Name)
            let target = method.ContainingType.FindImplementationForInterfaceMember(member)
            where sources.Exists(one => SymbolEqualityComparer.Default.Equals(one, target))
            select member;
        sources.AddRange(implemented.ToList());
        for (var type = method.ContainingType; type is not null; type = type.BaseType)
        {
            sources.Add(type);
        }

        return sources;
    }

    /// <summary>Returns the attributes of a method or class that configure functions.</summary>
    public static IEnumerable<AttributeData> SettingsOf(ISymbol source) =>
        from attribute in source.GetAttributes()
        where
            attribute
                is {
                    AttributeClass:
                    {
                        ContainingAssembly.Name: "Waverless.Core",
                        ContainingNamespace.Name: "Functions"
                            or "Tenancy"
                            or "Permissions"
                            or "Tools"
                            or "Splitting"
                            or "Workflows"
                    }
                }
        where !attribute.Is(Names.Functions) && !attribute.Is(Names.Client)
        where !attribute.Is(Names.FormerMember)
        where !attribute.Is(Names.Shares) || source.Find(Names.Functions) is null
        select attribute;

    /// <summary>Returns the name of an attribute as users write it, with its type argument.</summary>
    public static string NameOf(AttributeData attribute) =>
        attribute.AttributeClass!.Name.Replace("Attribute", "")
        + (attribute.AttributeClass.TypeArguments is [var type] ? $"<{type.Name}>" : "");

    /// <summary>Returns a number as C# code.</summary>
    public static string Number(object? value) =>
        Convert.ToString(value, CultureInfo.InvariantCulture) ?? "0";

    public static IEnumerable<string> Texts(AttributeData attribute) =>
        attribute.ConstructorArguments is [.., { Kind: TypedConstantKind.Array, IsNull: false } all]
            ? all.Values.Select(value => value.Value as string ?? "")
            : [];

    // A base class can name types that generated code cannot use.
    private static bool IsVisible(AttributeData attribute, IAssemblySymbol from) =>
        attribute
            .AttributeClass!.TypeArguments.Concat(
                attribute
                    .NamedArguments.Where(one => one.Value.Kind == TypedConstantKind.Type)
                    .Select(one => one.Value.Value)
                    .OfType<ITypeSymbol>()
            )
            .All(type => IsVisible(type, from));

    /// <summary>Returns whether the generated code of an assembly can name a type.</summary>
    public static bool IsVisible(ITypeSymbol? type, IAssemblySymbol from) =>
        type is null
        || (
            type is not INamedTypeSymbol { IsFileLocal: true }
            && IsVisible(type.ContainingType, from)
            && type.DeclaredAccessibility switch
            {
                Accessibility.Internal or Accessibility.ProtectedOrInternal =>
                    type.ContainingAssembly.GivesAccessTo(from),
                var other => other is Accessibility.Public or Accessibility.NotApplicable,
            }
        );

    private static string CodeOf(AttributeData attribute, IEnumerable<string> further)
    {
        var arguments = attribute.ConstructorArguments.Zip(
            attribute.AttributeConstructor?.Parameters ?? [],
            (value, parameter) =>
                !value.IsNull ? AppSettingsReader.CodeOf(value)
                : parameter.IsParams ? $"new {Names.Of(parameter.Type)} {{ }}"
                : $"default({Names.Of(parameter.Type)})"
        );
        var members = attribute
            .NamedArguments.Select(one => $"{one.Key} = {AppSettingsReader.CodeOf(one.Value)}")
            .Concat(further)
            .ToList();
        return $"new {Names.Of(attribute.AttributeClass!)}({string.Join(", ", arguments)})"
            + (members.Count == 0 ? "" : $" {{ {string.Join(", ", members)} }}");
    }

    public static void CheckPatterns(IMethodSymbol method, List<Finding> findings) =>
        findings.AddRange(
            from attribute in method.GetAttributes()
            where
                attribute.Is(Names.Reads)
                || attribute.Is(Names.Writes)
                || attribute.Is(Names.Deletes)
            from pattern in Texts(attribute)
            let reason = PlaceholderNames.Check(pattern, out _)
            where reason is not null
            select Finding.At(
                Rules.BadPattern,
                Names.LocationOf(attribute, method),
                pattern,
                reason
            )
        );
}
