using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Recognizes the collections of .NET.</summary>
internal static class CollectionTypes
{
    private const string Generic = "global::System.Collections.Generic";
    private const string Metadata = "global::System.Text.Json.Serialization.Metadata";

    /// <summary>Returns the name of a generic collection of .NET, such as <c>List</c>, or null.</summary>
    public static string? NameOf(ITypeSymbol? type) =>
        type is INamedTypeSymbol { IsGenericType: true }
        && type.ContainingNamespace.ToDisplayString()
            is "System.Collections.Generic"
                or "System.Collections.ObjectModel"
                or "System.Collections.Concurrent"
            ? type.Name
            : null;

    /// <summary>Returns whether callers can add items to every collection of a type.</summary>
    public static bool IsMutable(ITypeSymbol? type) =>
        CanRefill(type)
        || NameOf(type)
            is "IList"
                or "ICollection"
                or "ISet"
                or "IDictionary"
                or "ObservableCollection"
                or "Queue"
                or "ConcurrentQueue";

    /// <summary>Returns whether <c>Clear</c> and <c>Add</c> have no further effects.</summary>
    public static bool CanRefill(ITypeSymbol? type) =>
        NameOf(type)
            is "List"
                or "LinkedList"
                or "Collection"
                or "HashSet"
                or "SortedSet"
                or "Dictionary"
                or "SortedDictionary"
                or "SortedList"
                or "ConcurrentDictionary";

    /// <summary>Returns the type of an array's items, or the type arguments of a collection.</summary>
    public static ITypeSymbol[] PartsOf(ITypeSymbol type) =>
        type switch
        {
            IArrayTypeSymbol { IsSZArray: true } array => [array.ElementType],
            INamedTypeSymbol named when NameOf(type) is not null || IsImmutable(named) =>
            [
                .. named.TypeArguments,
            ],
            _ => [],
        };

    /// <summary>Returns the type of a collection's items, as C# code.</summary>
    public static string ItemOf(ITypeSymbol type) =>
        PartsOf(type) is [_, _]
            ? $"{Generic}.KeyValuePair<{ArgumentsOf(type)}>"
            : ArgumentsOf(type);

    /// <summary>Returns the call that adds a collection. Null if it needs a context.</summary>
    public static string? Contract(ITypeSymbol type)
    {
        var kind = NameOf(type) switch
        {
            "List" => "List",
            "IList" or "Collection" or "ObservableCollection" => "IList",
            "ICollection" or "LinkedList" => "ICollection",
            "ISet" or "HashSet" or "SortedSet" => "ISet",
            "IEnumerable" or "IReadOnlyList" or "IReadOnlyCollection" => "IEnumerable",
            "Queue" => "Queue",
            "ConcurrentQueue" => "ConcurrentQueue",
            "Dictionary" => "Dictionary",
            "IDictionary" or "SortedDictionary" or "SortedList" or "ConcurrentDictionary" =>
                "IDictionary",
            "IReadOnlyDictionary" => "IReadOnlyDictionary",
            _ => type is IArrayTypeSymbol { IsSZArray: true } ? "Array" : null,
        };
        if (kind is null)
        {
            return null;
        }

        var name = Names.Of(type);
        var arguments = kind == "Array" ? ArgumentsOf(type) : $"{name}, {ArgumentsOf(type)}";
        var creator =
            type.TypeKind == TypeKind.Class ? $"ObjectCreator = static () => new {name}() " : "";
        return $".Collection<{name}>(static options => {Metadata}.JsonMetadataServices.Create{kind}Info"
            + $"<{arguments}>(options, new {Metadata}.JsonCollectionInfoValues<{name}> {{ {creator}}}))";
    }

    private static bool IsImmutable(INamedTypeSymbol type) =>
        type.ContainingNamespace?.ToDisplayString() == "System.Collections.Immutable";

    private static string ArgumentsOf(ITypeSymbol type) =>
        string.Join(", ", PartsOf(type).Select(Names.Of));
}
