using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Data;

/// <summary>The <c>kv</c> commands that read keys.</summary>
internal static class KvReads
{
    private const string RevisionHeader = "X-Waverless-Revision";
    private const string ExpiresHeader = "X-Waverless-Expires";

    public static ToolCommand CreateList() =>
        new ToolCommand(
            "list",
            "Lists the number and the size of each app's keys",
            "waverless kv list"
        ).WithAction(
            async (run, ct) =>
            {
                var response = await run.Node.GetAsync<KvAppList>("kv", QueryText.None, ct);
                run.Output.PrintResponse(response, KvTables.OfApps);
            }
        );

    public static ToolCommand CreateScan() =>
        new ToolCommand(
            "scan",
            "Lists keys in order, with a preview of each value",
            "waverless kv scan shop order_ --limit 20"
        )
        {
            KvArguments.App,
            KvArguments.Prefix,
            KvArguments.Partition,
            KeyPages.Limit,
            PageOptions.After,
        }.WithAction(
            async (run, ct) =>
            {
                var response = await KeyPages.ReadAsync(run, ct);
                run.Output.PrintResponse(response, KvTables.OfEntries);
                run.NoteNext(response.Value);
            }
        );

    public static ToolCommand CreateGet()
    {
        var asOf = new Option<string?>("--as-of")
        {
            Description = "The value as of a revision, a time, or a duration ago, such as 15m",
            HelpName = "WHEN",
        };
        return new ToolCommand(
            "get",
            "Prints the raw value of a key",
            "waverless kv get shop order_17",
            "waverless kv get shop order_17 --as-of 15m"
        )
        {
            KvArguments.App,
            KvArguments.Key,
            KvArguments.Partition,
            asOf,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(
                    KvArguments.KeyOf(run),
                    ("partition", run.Get(KvArguments.Partition)),
                    ("asOf", AsOf(run, asOf))
                );
                var path = NodeClient.Api + KvArguments.PathOf(run, "/value");
                using var response = await run.Node.SendAsync(
                    HttpMethod.Get,
                    path,
                    query,
                    null,
                    ct
                );
                await PrintAsync(run, response, ct);
            }
        );
    }

    public static ToolCommand CreateWatch() =>
        new ToolCommand(
            "watch",
            "Prints changes to keys as they happen, until Ctrl+C",
            "waverless kv watch shop order_"
        )
        {
            KvArguments.App,
            KvArguments.Prefix,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(("prefix", run.GetOptional(KvArguments.Prefix)));
                using var events = await run.Node.ListenAsync(
                    KvArguments.PathOf(run, "/watch"),
                    query,
                    ct
                );
                await foreach (var change in events.ReadAsync(ct))
                {
                    Print(run.Output, change.Data);
                }
            }
        );

    public static ToolCommand CreateHistory() =>
        new ToolCommand(
            "history",
            "Lists the changes to a key, with their authors and the functions that they started",
            "waverless kv history shop order_17"
        )
        {
            KvArguments.App,
            KvArguments.Key,
            KvArguments.Partition,
            PageOptions.Limit,
            PageOptions.After,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(
                    KvArguments.KeyOf(run),
                    ("partition", run.Get(KvArguments.Partition)),
                    ("limit", run.Get(PageOptions.Limit)),
                    ("after", run.Get(PageOptions.After))
                );
                var response = await run.Node.GetAsync<KvChangeList>(
                    KvArguments.PathOf(run, "/history"),
                    query,
                    ct
                );
                run.Output.PrintResponse(response, KvTables.OfChanges);
                run.NoteNext(response.Value);
            }
        );

    private static string? AsOf(CommandRun run, Option<string?> option) =>
        run.Get(option) is { } revision && revision.All(char.IsAsciiDigit)
            ? revision
            : run.GetTimestamp(option);

    private static async Task PrintAsync(
        CommandRun run,
        HttpResponseMessage response,
        CancellationToken ct
    )
    {
        if (!run.Output.IsJson)
        {
            // Copy directly to the output, because a blob may be larger than the available memory.
            await run.Output.CopyAsync(response.Content, ct);
            return;
        }

        var bytes = await response.Content.ReadAsByteArrayAsync(ct);
        run.Output.Json(json =>
        {
            json.WriteString("key", run.Get(KvArguments.Key));
            if (ulong.TryParse(HeaderOf(response, RevisionHeader), out var revision))
            {
                json.WriteNumber("revision", revision);
            }

            if (HeaderOf(response, ExpiresHeader) is { } expires)
            {
                json.WriteString("expires", expires);
            }

            if (Utf8.IsValid(bytes))
            {
                json.WriteString("value", Encoding.UTF8.GetString(bytes));
            }
            else
            {
                json.WriteBase64String("valueBase64", bytes);
            }
        });
    }

    private static string? HeaderOf(HttpResponseMessage response, string header) =>
        response.Headers.TryGetValues(header, out var values) ? values.First() : null;

    private static void Print(CommandOutput output, JsonElement json)
    {
        if (output.IsJson)
        {
            output.JsonLine(json);
            return;
        }

        var change = new NodeResponse<KvEvent>(json).Value;
        var op = change.Op;
        output.Line(
            new($"{change.Revision} ", Tone.Quiet),
            new($"{op, -6} ", op == "set" ? Tone.Good : Tone.Warning),
            new(KeyText.Of(change.Key, change.KeyBase64), Tone.Strong),
            "  ",
            change.Preview
        );
    }
}
