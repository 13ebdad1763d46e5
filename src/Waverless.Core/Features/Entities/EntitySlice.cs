namespace Waverless.Entities;

/// <summary>A page of a query that is read with a cursor.</summary>
/// <typeparam name="T">Type of the entity.</typeparam>
/// <param name="Items">The entities in the order of the query.</param>
/// <param name="Next">Cursor for the next page, usable in a URL. Null if this is the last page.</param>
public sealed record EntitySlice<T>(IReadOnlyList<T> Items, string? Next)
    where T : class, IEntity<T>;
