using Waverless.Kv;

namespace Waverless.Entities.Storing;

/// <summary>The checks of entities and their keys that earlier levels of defaults lack.</summary>
internal interface IEntityRules
{
    /// <summary>Returns a query that <c>ThenBy</c> has sorted further.</summary>
    /// <param name="type">Name of the entity type.</param>
    /// <param name="isDescending">Whether the order so far is descending.</param>
    /// <param name="sort">Adds the property, in descending order if its argument is true.</param>
    TQuery ThenBy<TQuery>(string type, bool isDescending, Func<bool, TQuery> sort);

    /// <summary>Handles a query whose partition key is of another kind than that of its function.</summary>
    void RefuseKeyKind(string message);

    /// <summary>Returns the partitions whose unique indexes are checked after a build.</summary>
    IEnumerable<int> PartitionsToCheck(IEnumerable<int> built);

    /// <summary>Converts a part of a key that its id type cannot parse. Null if it is invalid.</summary>
    object? WrapId(Type type, string part);
}

internal sealed class EntityRules : IEntityRules
{
    public static EntityRules Instance { get; } = new();

    public TQuery ThenBy<TQuery>(string type, bool isDescending, Func<bool, TQuery> sort) =>
        sort(false);

    public void RefuseKeyKind(string message) => throw new InvalidOperationException(message);

    public IEnumerable<int> PartitionsToCheck(IEnumerable<int> built) => built;

    public object? WrapId(Type type, string part) => TypedId.Of(type)?.FromValue(part);
}
