using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading;

/// <summary>Tracks which types a JSON context contains and which of them are used.</summary>
internal sealed class JsonTypes
{
    private readonly HashSet<string>? _known;
    private List<string> _used = [];

    private JsonTypes(string? context, HashSet<string>? known)
    {
        Context = context;
        _known = known;
    }

    /// <summary>Full name of the JSON context. Null if there is none.</summary>
    public string? Context { get; }

    /// <summary>Name of the JSON context, as shown in diagnostics.</summary>
    public string Name { get; private init; } =
        "a JsonSerializerContext that is set in [Functions]";

    public IReadOnlyList<string> Used => _used;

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

    /// <summary>
    /// Returns these types, or without a context all types, whose metadata is then reflected.
    /// </summary>
    public JsonTypes OrReflection() => Context is null ? new(null, null) { _used = _used } : this;

    /// <summary>Returns whether the JSON context contains a type.</summary>
    public bool Contains(ITypeSymbol type) => _known?.Contains(Names.Of(type)) ?? true;

    /// <summary>Returns an expression for the metadata of a type.</summary>
    public string Metadata(ITypeSymbol type)
    {
        var name = Names.Of(type);
        if (!_used.Contains(name))
        {
            _used.Add(name);
        }

        return PropertyOf(name);
    }

    /// <summary>Returns the name of the generated property with the metadata of a type.</summary>
    public static string PropertyOf(string type) => $"Json_{Names.Hash([type])}";
}
