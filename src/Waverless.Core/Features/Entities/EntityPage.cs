namespace Waverless.Entities;

/// <summary>A page of a query.</summary>
/// <typeparam name="T">Type of the entity.</typeparam>
/// <param name="Items">The entities in the order of the query.</param>
/// <param name="HasMore">Whether there is another page.</param>
public sealed record EntityPage<T>(IReadOnlyList<T> Items, bool HasMore)
    where T : class, IEntity<T>;
