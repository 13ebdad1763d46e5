using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Data;

/// <summary>Reads the requested number of keys, in several pages if necessary.</summary>
internal static class KeyPages
{
    private const int PageMax = 1_000;

    /// <summary>Maximum number of keys. They are all held in memory.</summary>
    private const int LimitMax = 100_000;

    public static Option<int?> Limit { get; } = PageOptions.CreateLimit(LimitMax);

    public static async Task<NodeResponse<KvEntryList>> ReadAsync(
        CommandRun run,
        CancellationToken ct
    )
    {
        var after = run.Get(PageOptions.After);
        var missing = run.Get(Limit);
        var pages = new List<NodeResponse<KvEntryList>>();
        do
        {
            var query = QueryText.Of(
                ("prefix", run.GetOptional(KvArguments.Prefix)),
                ("partition", run.Get(KvArguments.Partition)),
                ("limit", missing is { } count ? Math.Min(count, PageMax) : null),
                ("after", after)
            );
            var page = await run.Node.GetAsync<KvEntryList>(KvArguments.PathOf(run), query, ct);
            pages.Add(page);
            after = page.Value.Next;
            missing -= page.Value.Entries.Length;
        } while (after is not null && missing > 0);

        return pages is [var only]
            ? only
            : new("entries", pages.SelectMany(page => page.JsonOf("entries")), after);
    }
}
