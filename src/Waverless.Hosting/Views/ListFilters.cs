using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using Waverless.Apps;
using Waverless.Cluster.Views;

namespace Waverless.Hosting.Views;

/// <summary>Reads the query parameters that filter lists.</summary>
internal static class ListFilters
{
    /// <summary>Converts the parameters to a query. Returns false if a parameter is not valid.</summary>
    /// <param name="from">The query parameters.</param>
    /// <param name="with">Adds a name and a value to the query. Returns null if they are not valid.</param>
    /// <param name="expected">List of the valid parameters, for the error message.</param>
    /// <param name="query">The query.</param>
    /// <param name="problem">Error message. Null if all parameters are valid.</param>
    public static bool TryRead<TQuery>(
        ViewQuery from,
        Func<TQuery, string, string, TQuery?> with,
        string expected,
        out TQuery query,
        [NotNullWhen(false)] out string? problem
    )
        where TQuery : class, new()
    {
        query = new TQuery();
        foreach (var (name, value) in from.Arguments)
        {
            if (with(query, name, value) is not { } wanted)
            {
                problem = $"'{name}={value}' is not a valid filter; expected: {expected}.";
                return false;
            }

            query = wanted;
        }

        problem = null;
        return true;
    }

    /// <summary>
    /// Returns the filter of the parameters <c>app</c> and <c>function</c>. Null if both are missing.
    /// </summary>
    public static Func<FunctionAddress, bool>? FunctionsOf(ViewQuery query) =>
        (query["app"], query["function"]) switch
        {
            (null, null) => null,
            (_, { } name) when name.Contains('/', StringComparison.Ordinal) => address =>
                address.ToString() == name,
            var (app, function) => address =>
                (app is null || address.App == app)
                && (function is null || address.Function == function),
        };

    /// <summary>Returns the state with the given name. Null if there is none.</summary>
    public static TState? StateOf<TState>(string name, Func<TState, string> nameOf)
        where TState : struct, Enum
    {
        foreach (var state in Enum.GetValues<TState>())
        {
            if (nameOf(state) == name)
            {
                return state;
            }
        }

        return null;
    }

    /// <summary>Parses a page size. Null if it is not a number from 1 to <paramref name="max"/>.</summary>
    public static int? LimitOf(string value, int max) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
        && limit >= 1
        && limit <= max
            ? limit
            : null;
}
