using System.Text.Json;

namespace Waverless.Views;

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

    /// <summary>
    /// Writes the items of this page as a JSON array. Adds the property <c>next</c> if more items
    /// follow.
    /// </summary>
    /// <param name="json">The writer, positioned within an object.</param>
    /// <param name="list">The name of the list property.</param>
    /// <param name="items">All items.</param>
    /// <param name="nameOf">Returns the name of an item.</param>
    /// <param name="write">Writes the properties of an item.</param>
    public void Write<T>(
        Utf8JsonWriter json,
        string list,
        IEnumerable<T> items,
        Func<T, string> nameOf,
        Action<T> write
    )
    {
        var after = After;
        var rest = items
            .Where(item => after is null || string.CompareOrdinal(nameOf(item), after) > 0)
            .OrderBy(nameOf, StringComparer.Ordinal)
            .Take(Limit + 1)
            .ToList();
        json.WriteStartArray(list);
        foreach (var item in rest.Take(Limit))
        {
            json.WriteStartObject();
            write(item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        if (rest.Count > Limit)
        {
            json.WriteString("next", nameOf(rest[Limit - 1]));
        }
    }
}
