using Microsoft.CodeAnalysis;
using Waverless.Generators.Models;

namespace Waverless.Generators.Reading;

/// <summary>Tracks which types a JSON context contains and which of them are used.</summary>
internal sealed class JsonTypes
{
    private readonly HashSet<string> _known;
    private List<string> _used = [];
    private List<string> _reflected = [];

    private JsonTypes(string? context, HashSet<string> known)
    {
        Context = context;
        _known = known;
    }

    /// <summary>Full name of the JSON context. Null if there is none.</summary>
    public string? Context { get; }

    /// <summary>Name of the JSON context, as shown in diagnostics.</summary>
    public string Name { get; private init; } =
        "a JsonSerializerContext that is set in [Functions]";

    /// <summary>The types for which the generated class has a property with metadata.</summary>
    public IReadOnlyList<JsonType> Used =>
        [.. _used.Select(name => new JsonType(name, SourceOf(name)))];

    /// <summary>Short names of the used types that the context lacks.</summary>
    public IReadOnlyList<string> Reflected => _reflected;

    private bool AcceptsAll { get; init; }

    public static JsonTypes Of(INamedTypeSymbol? context)
    {
        if (context is null)
        {
            return new JsonTypes(null, []);
        }

        var known = context
            .GetAttributes()
            .Where(attribute => attribute.Is(Names.JsonSerializable))
            .Where(attribute => attribute.ConstructorArguments.Length > 0)
            .Select(attribute => attribute.ConstructorArguments[0].Value)
            .OfType<ITypeSymbol>()
            .Select(Names.Of);
        return new JsonTypes(Names.Of(context), [.. known]) { Name = Names.Short(context) };
    }

    /// <summary>Returns whether a class is a JSON context.</summary>
    public static bool IsContext(INamedTypeSymbol type)
    {
        for (var at = type.BaseType; at is not null; at = at.BaseType)
        {
            if (at.ToDisplayString() == Names.JsonContext)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns these types for a job, which also accepts any other type.</summary>
    public JsonTypes ForJob() =>
        new(Context, _known)
        {
            Name = Name,
            AcceptsAll = true,
            _used = _used,
            _reflected = _reflected,
        };

    /// <summary>Returns whether the JSON context contains a type.</summary>
    public bool Contains(ITypeSymbol type) => _known.Contains(Names.Of(type));

    /// <summary>Returns whether a type can be JSON, by the context or by reflection.</summary>
    public bool Accepts(ITypeSymbol type) => AcceptsAll || Contains(type) || IsValue(type);

    /// <summary>Returns a type, or its underlying type if the context contains only that.</summary>
    public ITypeSymbol PayloadTypeOf(ITypeSymbol type) =>
        !Contains(type) && ParameterShape.Underlying(type) is { } inner && Contains(inner)
            ? inner
            : type;

    /// <summary>Records that code reads or writes a type as JSON.</summary>
    public void Use(ITypeSymbol type)
    {
        if (!Contains(type) && !_reflected.Contains(Names.Short(type)))
        {
            _reflected.Add(Names.Short(type));
        }
    }

    /// <summary>Returns an expression for the context or the options that describe a type.</summary>
    public string SourceOf(string type) =>
        _known.Contains(type)
            ? $"{Context}.Default"
            : "global::System.Text.Json.JsonSerializerOptions.Web";

    /// <summary>Returns an expression for the metadata of a type.</summary>
    public string Metadata(ITypeSymbol type)
    {
        Use(type);
        var name = Names.Of(type);
        if (!_used.Contains(name))
        {
            _used.Add(name);
        }

        return PropertyOf(name);
    }

    /// <summary>Returns the name of the generated property with the metadata of a type.</summary>
    public static string PropertyOf(string type) => $"Json_{Names.Hash([type])}";

    /// <summary>Returns whether a type is a simple value or an array of such values.</summary>
    /// <remarks>Such a parameter is never a service, so it needs no declaration.</remarks>
    private static bool IsValue(ITypeSymbol type) =>
        type is IArrayTypeSymbol { IsSZArray: true } array
            ? array.ElementType.SpecialType == SpecialType.System_String
                || IsValue(array.ElementType)
            : IsScalar(ParameterShape.Underlying(type) ?? type);

    /// <summary>Returns whether a type is a number, boolean, character, enum, date, time or Guid.</summary>
    public static bool IsScalar(ITypeSymbol type) =>
        type.TypeKind == TypeKind.Enum
        || type.SpecialType is >= SpecialType.System_Boolean and <= SpecialType.System_Double
        || type.ToDisplayString()
            is "System.Guid"
                or "System.DateTime"
                or "System.DateTimeOffset"
                or "System.DateOnly"
                or "System.TimeOnly"
                or "System.TimeSpan";
}
