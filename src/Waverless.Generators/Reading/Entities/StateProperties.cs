using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Reading.Entities;

/// <summary>
/// Finds the get-only properties that hold state: each instance creates its own mutable value for them,
/// without using arguments or other members.
/// </summary>
/// <param name="entity">The entity type, which contains the generated code.</param>
/// <param name="compilation">Its compilation.</param>
internal sealed class StateProperties(INamedTypeSymbol entity, Compilation compilation)
{
    /// <summary>Returns whether a member is an automatic property without a setter.</summary>
    public static bool IsGetOnly(ISymbol member) =>
        member is IPropertySymbol property
        && EntityMembers.SetterOf(property) is null
        && EntityMembers.IsAutomatic(property);

    /// <summary>Returns the call of <c>GetOnlyMembers</c> for a member. Null unless it is state.</summary>
    /// <param name="type">Class of the instances.</param>
    /// <param name="member">An own or inherited member.</param>
    public string? CallOf(INamedTypeSymbol type, ISymbol member)
    {
        if (
            member is not IPropertySymbol { GetMethod: { } getter } property
            || !type.IsReferenceType
            || !compilation.IsSymbolAccessibleWithin(type, entity)
            || !compilation.IsSymbolAccessibleWithin(getter, entity, type)
            || EntityMembers.IsForbidden(member)
            || ValuesOf(property) is not { Count: > 0 } values
            || !values.TrueForAll(IsNew)
        )
        {
            return null;
        }

        var (owner, name) = (Names.Of(type), Names.Literal(member.Name));
        if (CollectionTypes.IsMutable(property.Type) && values.TrueForAll(CanRefill))
        {
            return $".Refill<{owner}, {CollectionTypes.ItemOf(property.Type)}>({name}, "
                + $"static owner => owner.@{member.Name})";
        }

        // A constructor that uses the value can have added a handler to it, or have passed it on.
        return
            IsMutable(property.Type, [])
            && values.TrueForAll(one =>
                SymbolEqualityComparer.Default.Equals(one.Type, property.OriginalDefinition.Type)
            )
            && !IsUsedByConstructor(type, property)
            ? $".Replace<{owner}>({name}, typeof({Names.Of(member.ContainingType)}).GetField("
                + $"\"<{member.Name}>k__BackingField\", {ShapeReader.Flags})!)"
            : null;
    }

    /// <summary>Returns whether the source shows that a constructor computes or receives the value.</summary>
    public bool IsComputed(IPropertySymbol property) =>
        ValuesOf(property).Exists(value => !IsNew(value));

    public bool IsInSource(ISymbol symbol) =>
        SymbolEqualityComparer.Default.Equals(symbol.ContainingAssembly, compilation.Assembly);

    private static bool IsNew(IOperation value) =>
        value is IObjectCreationOperation or ICollectionExpressionOperation
        && !value
            .Descendants()
            .Any(one =>
                one
                    is IParameterReferenceOperation
                        or ILocalReferenceOperation
                        or IInstanceReferenceOperation
                        {
                            ReferenceKind: InstanceReferenceKind.ContainingTypeInstance
                        }
            );

    private static bool CanRefill(IOperation value) =>
        value is IObjectCreationOperation creation
            // With an argument, a Collection<T> wraps a list that can be shared.
            ? CollectionTypes.CanRefill(value.Type)
                && (value.Type!.Name != "Collection" || creation.Arguments.IsEmpty)
            : CollectionTypes.CanRefill(value.Type) || value.Type?.TypeKind == TypeKind.Interface;

    /// <summary>An immutable value is a constant, which must get the value of the current build.</summary>
    private bool IsMutable(ITypeSymbol type, List<ITypeSymbol> outer) =>
        CollectionTypes.IsMutable(type)
        || (
            type is INamedTypeSymbol { TypeKind: TypeKind.Class } named
            && IsInSource(named)
            && !outer.Contains(type.OriginalDefinition, SymbolEqualityComparer.Default)
            && EntityMembers
                .Of(named)
                .Where(one => one.DeclaredAccessibility == Accessibility.Public)
                .Any(one =>
                    one
                        is IFieldSymbol { IsReadOnly: false }
                            or IPropertySymbol { SetMethod.IsInitOnly: false }
                    || (
                        one is IPropertySymbol property
                        && EntityMembers.IsAutomatic(property)
                        && IsMutable(property.Type, [.. outer, type.OriginalDefinition])
                    )
                )
        );

    /// <summary>Returns the values that the initializer and the constructors give a property.</summary>
    private List<IOperation> ValuesOf(IPropertySymbol property)
    {
        if (!IsGetOnly(property) || !IsInSource(property))
        {
            return [];
        }

        var initial = property
            .DeclaringSyntaxReferences.Select(one => one.GetSyntax())
            .OfType<PropertyDeclarationSyntax>()
            .Select(one => one.Initializer?.Value)
            .OfType<ExpressionSyntax>();
        var assigned = UsesIn(property.ContainingType, property)
            .Select(AssignedValueOf)
            .OfType<ExpressionSyntax>();
        return
        [
            .. initial
                .Concat(assigned)
                .Select(value => compilation.GetSemanticModel(value.SyntaxTree).GetOperation(value))
                .OfType<IOperation>(),
        ];
    }

    private bool IsUsedByConstructor(INamedTypeSymbol? type, IPropertySymbol property) =>
        type is not null
        && (
            UsesIn(type, property).Any(use => AssignedValueOf(use) is null)
            || IsUsedByConstructor(type.BaseType, property)
        );

    private static ExpressionSyntax? AssignedValueOf(SyntaxNode use) =>
        use.Parent switch
        {
            MemberAccessExpressionSyntax { Expression: ThisExpressionSyntax } access =>
                AssignedValueOf(access),
            AssignmentExpressionSyntax assignment when assignment.Left == use => assignment.Right,

            // A deconstruction can assign any part of its right side.
            ArgumentSyntax { Parent: TupleExpressionSyntax tuple } => AssignedValueOf(tuple),
            _ => null,
        };

    private IEnumerable<SyntaxNode> UsesIn(INamedTypeSymbol type, IPropertySymbol property) =>
        from constructor in type.InstanceConstructors
        where IsInSource(type)
        from declaration in constructor
            .DeclaringSyntaxReferences.Select(one => one.GetSyntax())
            .OfType<ConstructorDeclarationSyntax>()
        from name in declaration.DescendantNodes().OfType<IdentifierNameSyntax>()
        where name.Identifier.ValueText == property.Name
        let symbol = compilation.GetSemanticModel(name.SyntaxTree).GetSymbolInfo(name).Symbol
        where
            SymbolEqualityComparer.Default.Equals(
                symbol?.OriginalDefinition,
                property.OriginalDefinition
            )
        select name;
}
