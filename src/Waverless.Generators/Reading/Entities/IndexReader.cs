using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Reads the <c>[Index]</c> attributes on a type and on its properties.</summary>
internal sealed class IndexReader(
    INamedTypeSymbol type,
    List<IPropertySymbol> properties,
    string? partition,
    List<Finding> findings
)
{
    private const int PropertiesMax = 3;

    /// <summary>Positions of the unique indexes in the result of <see cref="Read"/>.</summary>
    public List<int> Unique { get; } = [];

    /// <summary>Names of the properties whose case the indexes ignore.</summary>
    public List<string> IgnoringCase { get; } = [];

    /// <summary>Returns the names of the properties of each index.</summary>
    public List<string[]> Read()
    {
        var indexes = new List<string[]>();
        foreach (var symbol in properties.Append<ISymbol>(type))
        {
            foreach (var attribute in IndexesOf(symbol))
            {
                Add(indexes, attribute, NamesOf(attribute, symbol), symbol);
            }
        }

        // An index of the type itself replaces an inherited index of the same properties.
        foreach (var symbol in properties.Append<ISymbol>(type).SelectMany(BasesOf))
        {
            foreach (var attribute in IndexesOf(symbol))
            {
                if (
                    NamesOf(attribute, symbol) is { } names
                    && !indexes.Exists(one => one.SequenceEqual(names))
                )
                {
                    Add(indexes, attribute, names, symbol);
                }
            }
        }

        findings.AddRange(
            from property in type.GetMembers().OfType<IPropertySymbol>()
            where !properties.Contains(property, SymbolEqualityComparer.Default)
            from attribute in IndexesOf(property)
            select Finding.At(
                Rules.BadIndex,
                Names.LocationOf(attribute, property),
                property.Name,
                type.Name,
                "has no effect; put it on a public or internal instance property with a getter"
            )
        );
        findings.AddRange(
            from subtype in SubtypesOf(type)
            from symbol in subtype.GetMembers().Add(subtype)
            from attribute in IndexesOf(symbol)
            where
                IsSet(attribute, "IsUnique")
                || !subtype.GetAttributes().Any(one => one.Is(Names.Entity))
            select Finding.At(
                IsSet(attribute, "IsUnique") ? Rules.BadIndex : Rules.IndexOfSubtype,
                Names.LocationOf(attribute, symbol),
                symbol.Name,
                type.Name,
                "is declared by a subtype; move the property to the entity type"
            )
        );
        return indexes;
    }

    /// <summary>
    /// Adds a copy of each index that begins with the partition key, so that a query with a key reads
    /// only the entries of that key.
    /// </summary>
    /// <param name="indexes">The declared indexes.</param>
    /// <param name="key">Name of the partition key.</param>
    /// <param name="isFirstInKey">Whether the entities of one partition key have adjacent keys.</param>
    public static void AddImplicit(List<string[]> indexes, string key, bool isFirstInKey)
    {
        foreach (var index in indexes.ToList())
        {
            string[] scoped = [key, .. index.Where(name => name != key)];
            if (!indexes.Exists(one => one.SequenceEqual(scoped)))
            {
                indexes.Add(scoped);
            }
        }

        if (indexes.Count == 0 && !isFirstInKey)
        {
            indexes.Add([key]);
        }
    }

    /// <summary>Returns the subtypes that an entity declares.</summary>
    public static IEnumerable<INamedTypeSymbol> SubtypesOf(INamedTypeSymbol entity) =>
        from declared in entity.GetAttributes()
        where declared.Is("System.Text.Json.Serialization.JsonDerivedTypeAttribute")
        from subtype in declared
            .ConstructorArguments.Select(one => one.Value)
            .OfType<INamedTypeSymbol>()
        where !SymbolEqualityComparer.Default.Equals(subtype, entity)
        select subtype;

    private static IEnumerable<AttributeData> IndexesOf(ISymbol symbol) =>
        symbol.GetAttributes().Where(one => one.Is(Names.Index));

    /// <summary>Returns the base types of a type, or the properties that a property overrides.</summary>
    public static IEnumerable<ISymbol> BasesOf(ISymbol symbol) =>
        (
            (ISymbol?)(symbol as IPropertySymbol)?.OverriddenProperty
            ?? (symbol as ITypeSymbol)?.BaseType
        )
            is { } inherited
            ? BasesOf(inherited).Prepend(inherited)
            : [];

    /// <summary>Returns the properties of an index. Null if a property's attribute lists names.</summary>
    private static string[]? NamesOf(AttributeData attribute, ISymbol symbol) =>
        symbol is not IPropertySymbol ? NamesOf(attribute)
        : NamesOf(attribute).Length > 0 ? null
        : [symbol.Name];

    private void Add(
        List<string[]> indexes,
        AttributeData attribute,
        string[]? names,
        ISymbol symbol
    )
    {
        var reason =
            names is null ? "is on a property but lists property names; put it on the type"
            : names.Length == 0 ? "must name properties, as in [Index(nameof(Room))]"
            : names.Count(one => one != partition) > PropertiesMax
                ? $"has more than {PropertiesMax} properties"
            : names.Distinct().Count() < names.Length ? "contains a property twice"
            : indexes.Exists(index => index.SequenceEqual(names)) ? "exists already"
            : IsSet(attribute, "IgnoreCase")
            && symbol is not IPropertySymbol { Type.SpecialType: SpecialType.System_String }
                ? "sets IgnoreCase, which is valid only on a property of type string"
            : names.Select(Validate).FirstOrDefault(cause => cause is not null);
        if (reason is null)
        {
            if (IsSet(attribute, "IsUnique"))
            {
                Unique.Add(indexes.Count);
                if (partition is not null && !names!.Contains(partition))
                {
                    findings.Add(
                        Finding.At(
                            Rules.UniqueAcrossPartitions,
                            Names.LocationOf(attribute, symbol),
                            string.Join(", ", names!),
                            type.Name,
                            partition,
                            string.Join(
                                ", ",
                                names!.Prepend(partition).Select(one => $"nameof({one})")
                            )
                        )
                    );
                }
            }

            if (IsSet(attribute, "IgnoreCase"))
            {
                IgnoringCase.Add(symbol.Name);
            }

            indexes.Add(names!);
            return;
        }

        var place = Names.LocationOf(attribute, symbol);
        var name = string.Join(", ", names ?? [symbol.Name]);
        findings.Add(Finding.At(Rules.BadIndex, place, name, type.Name, reason));
    }

    private string? Validate(string name) =>
        properties.Find(property => property.Name == name) is not { } property
            ? $"names '{name}', which is not a property"
        : SimpleTypes.CanIndex(property.Type) ? null
        : $"contains '{name}' of type '{Names.Short(property.Type)}'; expected text, a number, a "
            + "date, a time, a Guid, a bool or an enum, or a strongly typed id";

    public static bool IsSet(AttributeData attribute, string name) =>
        attribute.NamedArguments.Any(one => one.Key == name && one.Value.Value is true);

    private static string[] NamesOf(AttributeData attribute) =>
        attribute.ConstructorArguments is [{ Kind: TypedConstantKind.Array, IsNull: false } all]
            ? [.. all.Values.Select(value => value.Value as string ?? "")]
            : [];
}
