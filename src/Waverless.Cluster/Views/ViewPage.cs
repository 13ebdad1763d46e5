namespace Waverless.Cluster.Views;

/// <summary>A page of a list that is sorted by name.</summary>
/// <param name="After">The last name of the previous page. Null for the first page.</param>
/// <param name="Limit">The maximum number of items.</param>
internal readonly record struct ViewPage(string? After, int Limit)
{
    /// <summary>Default number of items in a page.</summary>
    public const int LimitDefault = 100;

    /// <summary>Maximum number of items in a page.</summary>
    public const int LimitMax = 1_000;

    /// <summary>
    /// Reads the page parameters of a query. Returns null on success, and otherwise the error.
    /// </summary>
    public static ViewResponse? Read(ViewQuery query, out ViewPage page)
    {
        var isRead = query.TryGetNumber("limit", 1, LimitMax, LimitDefault, out var limit);
        page = new ViewPage(query["after"], (int)limit);
        return isRead
            ? null
            : ViewResponse.Error(
                ViewResponse.BadRequest,
                $"'limit' is '{query["limit"]}'; expected a whole number from 1 to {LimitMax}."
            );
    }

    /// <summary>Returns the page parameters of a query that <see cref="Read"/> has accepted.</summary>
    public static ViewPage Of(ViewQuery query)
    {
        _ = Read(query, out var page);
        return page;
    }

    /// <summary>Returns the items of this page, and the last name if more items follow.</summary>
    /// <param name="items">The items in any order.</param>
    /// <param name="nameOf">Returns the name of an item.</param>
    /// <param name="isDescending">Whether the greatest name comes first.</param>
    /// <param name="hasMore">Whether further items follow that <paramref name="items"/> lacks.</param>
    public (T[] Items, string? Next) Take<T>(
        IEnumerable<T> items,
        Func<T, string> nameOf,
        bool isDescending = false,
        bool hasMore = false
    )
    {
        var (after, sign) = (After, isDescending ? -1 : 1);
        var sorted = items
            .Where(item => after is null || sign * string.CompareOrdinal(nameOf(item), after) > 0)
            .OrderBy(nameOf, StringComparer.Ordinal);
        var rest = (isDescending ? sorted.Reverse() : sorted).Take(Limit + 1).ToArray();
        var page = rest.Length > Limit ? rest[..Limit] : rest;
        return (
            page,
            (hasMore || rest.Length > Limit) && page is [.., var last] ? nameOf(last) : null
        );
    }
}
