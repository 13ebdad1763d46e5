using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Recognizes strongly typed ids. The runtime decides which value an id has.</summary>
internal static class IdTypes
{
    /// <summary>Returns whether a type, which can be nullable, is an id.</summary>
    public static bool Contains(ITypeSymbol declared)
    {
        if (
            SimpleTypes.WithoutNull(declared)
                is not INamedTypeSymbol
                {
                    TypeKind: TypeKind.Class or TypeKind.Struct,
                    IsAbstract: false,
                    IsRefLikeType: false
                } type
            || IsOfFramework(type)
        )
        {
            return false;
        }

        var state = EntityMembers
            .Of(type)
            .FindAll(one =>
                one is not IPropertySymbol property
                || (property.Name != "EqualityContract" && EntityMembers.IsAutomatic(property))
            );

        // The private fields of another assembly are not visible, nor is the output of another generator.
        return QueryParsers.Of(type) is not null
            || (
                state.Count <= 1
                && type.InstanceConstructors.Any(one =>
                    one is { DeclaredAccessibility: Accessibility.Public, Parameters: [var value] }
                    && SimpleTypes.IsKeyValue(value.Type)
                    && state.TrueForAll(member =>
                        SymbolEqualityComparer.Default.Equals(
                            EntityMembers.TypeOf(member),
                            value.Type
                        )
                    )
                )
            )
            || (
                state.Count == 0
                && type.DeclaringSyntaxReferences.Any(one =>
                    one.GetSyntax() is TypeDeclarationSyntax { AttributeLists.Count: > 0 } syntax
                    && syntax.Modifiers.Any(SyntaxKind.PartialKeyword)
                )
            );
    }

    /// <summary>Returns the name of an id's type as C# code. Null for other types.</summary>
    public static string? NameOf(ITypeSymbol type) =>
        Contains(type) ? Names.Of(SimpleTypes.WithoutNull(type)) : null;

    /// <summary>Returns the ids among a type and its members, skipping the types in a set.</summary>
    public static IEnumerable<ITypeSymbol> In(ITypeSymbol declared, HashSet<ISymbol> seen) =>
        SimpleTypes.WithoutNull(declared) is not INamedTypeSymbol type
        || IsOfFramework(type)
        || !seen.Add(type.OriginalDefinition)
            ? []
        : Contains(type) ? [type]
        : EntityMembers.Of(type).SelectMany(member => In(EntityMembers.TypeOf(member), seen));

    private static bool IsOfFramework(ITypeSymbol type) =>
        type.ContainingAssembly?.Name is not { } name
        || name == "Waverless.Core"
        || name.StartsWith("System.", StringComparison.Ordinal);
}
