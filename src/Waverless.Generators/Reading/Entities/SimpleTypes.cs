using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading.Entities;

/// <summary>
/// Identifies the types whose values can be used in keys and indexes, or serialized without a
/// <c>JsonSerializerContext</c>.
/// </summary>
internal static class SimpleTypes
{
    public const string Contract = "global::Waverless.Entities.Json.EntityContract";

    public const string Services =
        "global::System.Text.Json.Serialization.Metadata.JsonMetadataServices";

    private static readonly HashSet<string> Structs =
    [
        "Guid",
        "DateTime",
        "DateTimeOffset",
        "DateOnly",
        "TimeOnly",
        "TimeSpan",
    ];

    /// <summary>Returns whether values of a type can be indexed.</summary>
    public static bool CanIndex(ITypeSymbol type) => IsSimple(type) || IdTypes.Contains(type);

    public static bool IsSimple(ITypeSymbol type) => NameOf(WithoutNull(type)) is not null;

    /// <summary>Returns whether values of a type can be parts of a key.</summary>
    public static bool CanBeKey(ITypeSymbol type) =>
        (type.IsValueType || type.NullableAnnotation != NullableAnnotation.Annotated)
        && (
            IsKeyValue(type) || (ParameterShape.Underlying(type) is null && IdTypes.Contains(type))
        );

    public static bool IsKeyValue(ITypeSymbol type) =>
        type.SpecialType is SpecialType.System_String
        || type.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_UInt64
        || (NameOf(type) is "Guid" or "DateOnly");

    /// <summary>
    /// Returns the calls that add the JSON converters of a type. Null if the type is complex.
    /// </summary>
    /// <param name="type">The type.</param>
    /// <param name="converterOf">Returns code that creates the converter of an enum, or null.</param>
    public static string? Converters(
        ITypeSymbol type,
        Func<ISymbol, ITypeSymbol, string?> converterOf
    )
    {
        var value = WithoutNull(type);
        var name = NameOf(value);
        if (name is null && !IdTypes.Contains(value))
        {
            return null;
        }

        var valueName = Names.Of(value);
        var converter =
            name is null ? $"{Contract}.IdConverter<{valueName}>(options)"
            : value.TypeKind != TypeKind.Enum ? $"{Services}.{name}Converter"
            : converterOf(value, value) is { } declared
                ? $"{Contract}.EnumConverter<{valueName}>({declared}, options)"
            : $"{Services}.GetEnumConverter<{valueName}>(options)";
        var added = $".Type<{valueName}>(static options => {converter})";

        // The converter of an id can ask the options for the contract of its value.
        foreach (var wrapped in name is null ? ["String", "Guid", "Int32", "Int64"] : (string[])[])
        {
            added += $".Type<global::System.{wrapped}>(static _ => {Services}.{wrapped}Converter)";
        }

        return SymbolEqualityComparer.Default.Equals(value, type)
            ? added
            : $"{added}.Type<{valueName}?>("
                + $"static options => {Services}.GetNullableConverter<{valueName}>(options))";
    }

    /// <summary>Returns code that creates a <c>GetOnlyMembers</c> from its calls.</summary>
    public static string GetOnlyMembers(IEnumerable<string> calls) =>
        $"new global::Waverless.Entities.Json.GetOnlyMembers(){string.Concat(calls.Distinct())}";

    public static ITypeSymbol WithoutNull(ITypeSymbol type) =>
        type
            is INamedTypeSymbol { OriginalDefinition.SpecialType: SpecialType.System_Nullable_T } of
            ? of.TypeArguments[0]
            : type;

    private static string? NameOf(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Enum
        || type.SpecialType
            is SpecialType.System_String
                or SpecialType.System_Boolean
                or SpecialType.System_Char
                or SpecialType.System_Decimal
                or SpecialType.System_Single
                or SpecialType.System_Double
        || type.SpecialType is >= SpecialType.System_SByte and <= SpecialType.System_UInt64
            ? type.Name
        : type.ContainingNamespace?.ToDisplayString() == "System" && Structs.Contains(type.Name)
            ? type.Name
        : null;
}
