using System.Globalization;
using Microsoft.AspNetCore.Http;
using Waverless.AspNetCore.Management;
using Waverless.Hosting.Views;
using Waverless.Jobs;
using Waverless.Search;
using Waverless.Workflows;

namespace Waverless.AspNetCore.Search;

/// <summary>Converts query parameters to a search.</summary>
internal static class SearchParameters
{
    public static readonly string[] Filters = ["app", "function", "state", "tag", "from", "to"];
    public static readonly string[] Paging = ["limit", "after"];

    /// <summary>Refuses unknown, empty and repeated parameters, which could widen a bulk action.</summary>
    /// <exception cref="ArgumentException">A parameter is not valid.</exception>
    public static void Check(IQueryCollection query, string[] known)
    {
        foreach (var (name, values) in query.Where(one => !TenantParameter.IsApplied(one.Key)))
        {
            if (!known.Contains(name))
            {
                throw Invalid(
                    query,
                    name,
                    known is [] ? "no parameters" : string.Join(", ", known)
                );
            }

            if (values.Any(string.IsNullOrEmpty) || (values.Count > 1 && name != "tag"))
            {
                throw Invalid(query, name, "one value");
            }
        }
    }

    public static JobSearch JobsOf(IQueryCollection query) =>
        Read(
            query,
            new JobSearch { State = ChoiceOf<JobState>(query, "state", JobDescriptions.NameOf) }
        );

    public static WorkflowSearch WorkflowsOf(IQueryCollection query) =>
        Read(
            query,
            new WorkflowSearch
            {
                State = ChoiceOf<WorkflowState>(query, "state", WorkflowDescriptions.NameOf),
            }
        );

    public static T? ChoiceOf<T>(IQueryCollection query, string name, Func<T, string> nameOf)
        where T : struct, Enum =>
        query[name] is [{ } text]
            ? ListFilters.StateOf(text, nameOf)
                ?? throw Invalid(query, name, string.Join(", ", Enum.GetValues<T>().Select(nameOf)))
            : null;

    /// <summary>Returns the requested page of a complete list.</summary>
    public static (IEnumerable<T> Items, string? Next) PageOf<T>(
        IQueryCollection query,
        IReadOnlyList<T> all
    )
    {
        var (first, limit) = (NumberOf(query, "after", int.MaxValue) ?? 0, LimitOf(query));
        return (all.Skip(first).Take(limit), all.Count - first > limit ? $"{first + limit}" : null);
    }

    private static T Read<T>(IQueryCollection query, T search)
        where T : WorkSearch
    {
        (string? app, string? function) = (query["app"], query["function"]);
        if (function?.Split('/') is [var owner, var name])
        {
            (app, function) =
                owner != "" && name != "" && (app ?? owner) == owner
                    ? (owner, name)
                    : throw Invalid(query, "function", "a function of the selected app");
        }

        return search with
        {
            App = app,
            Function = function,
            Tenant = TenantRows.IdOf(TenantRows.Selected),
            Tags = [.. query["tag"].OfType<string>()],
            From = TimeOf(query, "from"),
            To = TimeOf(query, "to"),
            Limit = LimitOf(query),
            After = query["after"],
        };
    }

    private static int LimitOf(IQueryCollection query) =>
        NumberOf(query, "limit", JobQuery.PageMax) ?? 100;

    private static int? NumberOf(IQueryCollection query, string name, int max) =>
        query[name] is [{ } text]
            ? ListFilters.LimitOf(text, max) ?? throw Invalid(query, name, $"1 to {max}")
            : null;

    private static DateTimeOffset? TimeOf(IQueryCollection query, string name) =>
        query[name] is not [{ } text] ? null
        : DateTimeOffset.TryParseExact(
            text,
            ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFFK", "yyyy-MM-dd'T'HH:mmK", "yyyy-MM-dd"],
            CultureInfo.InvariantCulture,
            DateTimeStyles.AssumeUniversal,
            out var time
        )
            ? time
        : throw Invalid(query, name, "a time such as 2026-12-17T09:30:00Z");

    private static ArgumentException Invalid(
        IQueryCollection query,
        string name,
        string expected
    ) => new($"'{name}={query[name]}' is not valid; expected: {expected}.");
}
