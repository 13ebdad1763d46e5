using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Data;

/// <summary>The <c>kv</c> commands that change keys.</summary>
internal static class KvWrites
{
    private static readonly Option<long?> IfRevision = new("--if-revision")
    {
        Description = "Changes the key only if it still has this revision",
        HelpName = "N",
    };

    private static readonly Option<bool> Past = new("--past")
    {
        Description = "Also erases the earlier values of the key",
    };

    public static ToolCommand CreateSet()
    {
        var value = new Argument<string?>("value")
        {
            Description = "The new value, if --file is not used",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var ttl = Durations.Option("--ttl", "The time after which the key expires. Default: never");
        return new ToolCommand(
            "set",
            "Writes a key and starts the functions that the change triggers",
            "waverless kv set shop order_17 paid",
            "waverless kv set shop logo --file logo.png --ttl 1d"
        )
        {
            KvArguments.App,
            KvArguments.Key,
            value,
            InputOption.File,
            ttl,
            IfRevision,
            KvArguments.Partition,
        }.WithAction(
            async (run, ct) =>
            {
                using var body =
                    await run.ReadInputAsync(run.GetOptional(value), ct)
                    ?? throw ToolException.Usage(
                        "The value is missing; expected a value or --file."
                    );
                var query = QueryText.Of(
                    KvArguments.KeyOf(run),
                    ("partition", run.Get(KvArguments.Partition)),
                    ("ttl", run.Get(ttl)?.TotalSeconds),
                    ("revision", run.Get(IfRevision))
                );
                await ChangeAsync(run, HttpMethod.Put, "/value", query, body, ct);
            }
        );
    }

    public static ToolCommand CreateRemove() =>
        new ToolCommand(
            "rm",
            "Deletes a key and starts the functions that the change triggers",
            "waverless kv rm shop order_17"
        )
        {
            KvArguments.App,
            KvArguments.Key,
            IfRevision,
            Past,
            KvArguments.Partition,
        }.WithAction(
            (run, ct) =>
            {
                var query = QueryText.Of(
                    KvArguments.KeyOf(run),
                    ("partition", run.Get(KvArguments.Partition)),
                    ("revision", run.Get(IfRevision)),
                    ("past", run.Get(Past) ? "true" : null)
                );
                return ChangeAsync(run, HttpMethod.Delete, "/value", query, null, ct);
            }
        );

    public static ToolCommand CreateUndo()
    {
        var revision = new Argument<long>("revision")
        {
            Description = "The revision of the change to undo, from 'kv history'",
        };
        return new ToolCommand(
            "undo",
            "Restores the value from before a change, if the key has not changed since",
            "waverless kv undo shop order_17 4711"
        )
        {
            KvArguments.App,
            KvArguments.Key,
            revision,
            KvArguments.Partition,
        }.WithAction(
            (run, ct) =>
            {
                var query = QueryText.Of(
                    KvArguments.KeyOf(run),
                    ("partition", run.Get(KvArguments.Partition)),
                    ("revision", run.Get(revision))
                );
                return ChangeAsync(run, HttpMethod.Post, "/undo", query, null, ct);
            }
        );
    }

    private static async Task ChangeAsync(
        CommandRun run,
        HttpMethod method,
        string path,
        QueryText query,
        HttpContent? body,
        CancellationToken ct
    )
    {
        var response = await run.Node.SendJsonAsync<WriteResult>(
            method,
            KvArguments.PathOf(run, path),
            query,
            body,
            ct
        );
        run.Output.PrintResponse(response, $"revision {response.Value.Revision}");
    }
}
