using Microsoft.CodeAnalysis;
using Waverless.Generators.Reading;
using Waverless.Generators.Reading.Jobs;

namespace Waverless.Generators.HotReload;

/// <summary>Describes the signatures and attributes of functions, and the members of data types.</summary>
internal static class Declarations
{
    private static readonly SymbolDisplayFormat Format = SymbolDisplayFormat
        .CSharpErrorMessageFormat.AddMemberOptions(
            SymbolDisplayMemberOptions.IncludeType
                | SymbolDisplayMemberOptions.IncludeModifiers
                | SymbolDisplayMemberOptions.IncludeAccessibility
        )
        .AddParameterOptions(
            SymbolDisplayParameterOptions.IncludeName
                | SymbolDisplayParameterOptions.IncludeDefaultValue
        );

    /// <summary>Returns one text for each type that has functions or data.</summary>
    public static IEnumerable<string> In(Compilation project) =>
        TypesIn(project)
            .Select(type => string.Join("\n", MembersOf(type).Select(Of)))
            .Where(text => text.Length > 0);

    public static IEnumerable<INamedTypeSymbol> TypesIn(Compilation project) =>
        Flatten(project.Assembly.GlobalNamespace).OfType<INamedTypeSymbol>();

    public static List<INamedTypeSymbol> HierarchyOf(INamedTypeSymbol type)
    {
        List<INamedTypeSymbol> all = [.. type.AllInterfaces];
        for (var at = type; at is { SpecialType: SpecialType.None }; at = at.BaseType)
        {
            all.Add(at);
        }

        return all;
    }

    /// <summary>Describes a method and the declarations from which the method inherits attributes.</summary>
    public static IEnumerable<string> OfHandler(IMethodSymbol method) =>
        HierarchyOf(method.ContainingType)
            .SelectMany(type => type.GetMembers(method.Name).Add(type))
            .Append(method)
            .Select(Of);

    private static IEnumerable<ISymbol> Flatten(INamespaceOrTypeSymbol parent) =>
        parent.GetMembers().OfType<INamespaceOrTypeSymbol>().SelectMany(Flatten).Append(parent);

    private static IEnumerable<ISymbol> MembersOf(INamedTypeSymbol type)
    {
        var hierarchy = HierarchyOf(type);
        if (
            (type.Find(Names.Functions) ?? type.Find(Names.Client)) is not null
            || JobReader.MethodsOf(type).Any()
        )
        {
            var marked = hierarchy
                .SelectMany(one => one.GetMembers())
                .Where(member => !member.GetAttributes().IsEmpty)
                .ToLookup(member => member.Name);
            return
            [
                .. hierarchy,
                .. type.InstanceConstructors,
                .. hierarchy
                    .SelectMany(one => one.GetMembers())
                    .Where(one => marked.Contains(one.Name)),
            ];
        }

        // Any type can become JSON at run time, and its metadata is then cached.
        var data = type.GetMembers().Where(IsData).ToList();
        return data.Count > 0 || type.IsRecord || JsonTypes.IsContext(type)
            ? [.. hierarchy, .. type.InstanceConstructors, .. data]
            : [];
    }

    private static bool IsData(ISymbol member) =>
        member is IPropertySymbol or IFieldSymbol
        && (!member.IsStatic || member.ContainingType.TypeKind == TypeKind.Enum)
        && (
            member.DeclaredAccessibility == Accessibility.Public || !member.GetAttributes().IsEmpty
        );

    private static string Of(ISymbol symbol) =>
        $"[{string.Join(", ", symbol.GetAttributes())}] {symbol.ToDisplayString(Format)} "
        + symbol switch
        {
            IMethodSymbol method => string.Concat(method.Parameters.Select(Of))
                + string.Concat(method.GetReturnTypeAttributes()),
            IPropertySymbol property =>
                $"{property.GetMethod?.DeclaredAccessibility} {property.SetMethod?.DeclaredAccessibility}",
            _ => "",
        };
}
