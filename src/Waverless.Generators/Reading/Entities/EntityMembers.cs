using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Finds the properties and fields of an entity, including inherited ones.</summary>
internal static class EntityMembers
{
    /// <summary>Returns the members in the order of System.Text.Json, without hidden ones.</summary>
    public static List<ISymbol> Of(INamedTypeSymbol type)
    {
        var names = new HashSet<string>();
        var members = new List<ISymbol>();
        for (var at = type; at is not null; at = at.BaseType)
        {
            members.AddRange(
                at.GetMembers()
                    .Where(member =>
                        member
                            is IPropertySymbol { IsIndexer: false, GetMethod: not null }
                                or IFieldSymbol { IsImplicitlyDeclared: false }
                        && !member.IsStatic
                        && member.CanBeReferencedByName
                        && names.Add(member.Name)
                    )
                    .OrderBy(member => member is IFieldSymbol)
            );
        }

        return members;
    }

    public static ITypeSymbol TypeOf(ISymbol member) =>
        member is IPropertySymbol property ? property.Type : ((IFieldSymbol)member).Type;

    /// <summary>Returns the setter of a property or of the property that it overrides.</summary>
    public static IMethodSymbol? SetterOf(IPropertySymbol? property) =>
        property is null ? null : property.SetMethod ?? SetterOf(property.OverriddenProperty);

    /// <summary>Returns the subtypes that a type declares with <c>[JsonDerivedType]</c>.</summary>
    public static IEnumerable<INamedTypeSymbol> SubtypesOf(INamedTypeSymbol type) =>
        type.GetAttributes()
            .Where(one => one.Is("System.Text.Json.Serialization.JsonDerivedTypeAttribute"))
            .Select(one => one.ConstructorArguments.FirstOrDefault().Value)
            .OfType<INamedTypeSymbol>();

    /// <summary>Returns a System.Text.Json attribute, such as <c>JsonIgnore</c>, or null.</summary>
    public static AttributeData? Json(this ISymbol symbol, string name) =>
        symbol.Find($"System.Text.Json.Serialization.{name}Attribute");

    /// <summary>Returns whether the compiler has created a field for a property.</summary>
    public static bool IsAutomatic(IPropertySymbol property) =>
        property
            .ContainingType.GetMembers()
            .OfType<IFieldSymbol>()
            .Any(field => SymbolEqualityComparer.Default.Equals(field.AssociatedSymbol, property))
        || property.GetMethod?.Find("System.Runtime.CompilerServices.CompilerGeneratedAttribute")
            is not null;

    /// <summary>Returns whether the code of a property names a field that is not stored.</summary>
    public static bool UsesField(IPropertySymbol property, IEnumerable<ISymbol> fields)
    {
        var names = new HashSet<string>(fields.Select(field => field.Name));
        return property
            .DeclaringSyntaxReferences.SelectMany(one => one.GetSyntax().DescendantTokens())
            .Any(token =>
                token.IsKind(SyntaxKind.IdentifierToken) && names.Contains(token.ValueText)
            );
    }

    /// <summary>Returns whether code that names the member does not compile.</summary>
    public static bool IsForbidden(ISymbol member) =>
        member.Find("System.ObsoleteAttribute")?.ConstructorArguments is [_, { Value: true }];
}
