using System.Collections.Immutable;
using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>A parameter of a method, or a member of a parameter with <c>[AsParameters]</c>.</summary>
internal sealed class Parameter
{
    private const string GroupMarker = "Microsoft.AspNetCore.Http.AsParametersAttribute";

    private readonly IParameterSymbol? _declared;

    private Parameter(ISymbol symbol, ITypeSymbol type, ISymbol? twin = null)
    {
        (Symbol, Type, _declared) = (symbol, type, symbol as IParameterSymbol);
        Attributes = symbol.GetAttributes().AddRange(twin?.GetAttributes() ?? []);
    }

    public ISymbol Symbol { get; }

    public ITypeSymbol Type { get; }

    public ImmutableArray<AttributeData> Attributes { get; }

    public string Name => Symbol.Name;

    public RefKind RefKind => _declared?.RefKind ?? RefKind.None;

    public bool HasExplicitDefaultValue => _declared?.HasExplicitDefaultValue == true;

    public object? ExplicitDefaultValue =>
        HasExplicitDefaultValue ? _declared!.ExplicitDefaultValue : null;

    /// <summary>Whether the parameter has <c>[AsParameters]</c>.</summary>
    public bool IsGroup => Find(GroupMarker) is not null;

    /// <summary>
    /// The constructor parameters or the properties that are bound in place of a group. Empty if the
    /// group's type cannot be created.
    /// </summary>
    public IReadOnlyList<Parameter> Members => field ??= FindMembers();

    private List<Parameter> FindMembers()
    {
        if (Type is not INamedTypeSymbol { IsAbstract: false } type)
        {
            return [];
        }

        var constructors = type
            .InstanceConstructors.Where(one => one.DeclaredAccessibility == Accessibility.Public)
            .Where(one => !(type.IsValueType && one.IsImplicitlyDeclared))
            .ToList();
        var properties = PropertiesOf(type).GroupBy(one => one.Name).Select(same => same.First());
        if (
            constructors.Exists(one => one.Parameters.IsEmpty)
            || (constructors.Count == 0 && type.IsValueType)
        )
        {
            return
            [
                .. properties
                    .Where(one => one.SetMethod?.DeclaredAccessibility == Accessibility.Public)
                    .Select(one => new Parameter(one, one.Type)),
            ];
        }

        // The attributes of a record's parameter can have the target 'property'.
        return constructors.Count == 1
            ?
            [
                .. constructors[0]
                    .Parameters.Select(one => new Parameter(
                        one,
                        one.Type,
                        properties.FirstOrDefault(property => property.Name == one.Name)
                    )),
            ]
            : [];
    }

    public static Parameter Of(IParameterSymbol symbol) => new(symbol, symbol.Type);

    /// <summary>Returns the first attribute with the given type name. Null if there is none.</summary>
    public AttributeData? Find(string name) => Attributes.FirstOrDefault(one => one.Is(name));

    private static IEnumerable<IPropertySymbol> PropertiesOf(INamedTypeSymbol? type) =>
        type?.GetMembers()
            .OfType<IPropertySymbol>()
            .Where(one => one is { IsStatic: false, IsIndexer: false })
            .Concat(PropertiesOf(type.BaseType))
        ?? [];
}
