using System.Buffers;
using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;

namespace Waverless.Cli.Data;

/// <summary>Reads the requested number of keys, in several pages if necessary.</summary>
internal static class KeyPages
{
    private const int PageMax = 1_000;

    /// <summary>Maximum number of keys. They are all held in memory.</summary>
    private const int LimitMax = 100_000;

    public static Option<int?> Limit { get; } = PageOptions.CreateLimit(LimitMax);

    public static async Task<JsonElement> ReadAsync(CommandRun run, CancellationToken ct)
    {
        var after = run.Get(PageOptions.After);
        var missing = run.Get(Limit);
        var pages = new List<JsonElement>();
        do
        {
            var query = QueryText.Of(
                ("prefix", run.GetOptional(KvArguments.Prefix)),
                ("partition", run.Get(KvArguments.Partition)),
                ("limit", missing is { } count ? Math.Min(count, PageMax) : null),
                ("after", after)
            );
            var page = await run.Node.GetAsync(KvArguments.PathOf(run), query, ct);
            pages.Add(page);
            after = page.Text("next");
            missing -= page.List("entries").Count();
        } while (after is not null && missing > 0);

        return pages is [var only] ? only : Join(pages);
    }

    /// <summary>Combines several pages into one response.</summary>
    private static JsonElement Join(List<JsonElement> pages)
    {
        var text = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(text))
        {
            json.WriteStartObject();
            json.WriteStartArray("entries");
            foreach (var entry in pages.SelectMany(page => page.List("entries")))
            {
                entry.WriteTo(json);
            }

            json.WriteEndArray();
            if (pages[^1].Text("next") is { } next)
            {
                json.WriteString("next", next);
            }

            json.WriteEndObject();
        }

        using var joined = JsonDocument.Parse(text.WrittenMemory);
        return joined.RootElement.Clone();
    }
}
