using System.CommandLine;
using System.Text;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;
using Waverless.Maintenance;

namespace Waverless.Cli.Maintenance;

/// <summary><c>waverless export</c>, <c>waverless import</c> and <c>waverless tenant</c>.</summary>
internal static class ExportCommands
{
    private static readonly Option<string?> App = new("--app")
    {
        Description = "The whole app",
        HelpName = "NAME",
    };
    private static readonly Option<string?> Tenant = new("--tenant")
    {
        Description = "One tenant in all apps",
        HelpName = "ID",
    };

    public static Command CreateExport()
    {
        var file = new Argument<string>("file")
        {
            Description = "A new file, or - for standard output",
        };
        return new ToolCommand(
            "export",
            "Exports the data and work of an app or a tenant as JSON Lines",
            "waverless export shop.jsonl --app shop",
            "waverless export acme.jsonl --tenant acme"
        )
        {
            file,
            App,
            Tenant,
        }.WithAction((run, ct) => ExportAsync(run, run.Get(file), ct));
    }

    public static Command CreateImport()
    {
        var file = new Argument<string>("file")
        {
            Description = "The export, or - for standard input",
        };
        var replace = new Option<bool>("--replace")
        {
            Description = "Deletes the target's data and work. Otherwise the target must be empty",
        };
        var dataOnly = new Option<bool>("--data-only")
        {
            Description = "Imports only keys and blobs, also those of another app or tenant",
        };
        return new ToolCommand(
            "import",
            "Checks an export, and imports it into an app or a tenant",
            "waverless import acme.jsonl --tenant acme --replace"
        )
        {
            file,
            App,
            Tenant,
            replace,
            dataOnly,
        }.WithAction(
            async (run, ct) =>
            {
                var query = QueryText.Of(
                    TargetOf(run),
                    ("replace", run.Get(replace)),
                    ("dataOnly", run.Get(dataOnly))
                );
                var source = run.Get(file) is "-"
                    ? run.Terminal.OpenInput()
                    : File.OpenRead(run.Terminal.PathOf(run.Get(file)));
                using var content = new StreamContent(source);
                var importing = run.Node.PostAsync<DataChangeResult>("import", query, content, ct);
                await run.ShowAsync(
                    importing,
                    () =>
                        source.CanSeek && source.Position < source.Length
                            ? $"Sent {Units.Bytes(source.Position)} of {Units.Bytes(source.Length)}"
                            : "Importing"
                );
                Print(run, "Imported", await importing);
                await (run.Get(dataOnly) ? Task.CompletedTask : NotePausesAsync(run, ct));
            }
        );
    }

    public static Command CreateTenant()
    {
        var id = new Argument<string>("tenant") { Description = "The id of the tenant" };
        var yes = new Option<bool>("--yes")
        {
            Description = "Confirms the erasure, which cannot be undone",
        };
        return new ToolCommand("tenant", "Lists and erases tenants", "waverless tenant ls")
        {
            new ToolCommand("ls", "Lists the tenants", "waverless tenant ls").WithAction(
                async (run, ct) =>
                    run.Output.PrintResponse(
                        await run.Node.GetAsync<TenantList>("tenants", QueryText.None, ct),
                        TableOf
                    )
            ),
            new ToolCommand(
                "erase",
                "Deletes the data, the work and the history of a tenant",
                "waverless tenant erase acme --yes"
            )
            {
                id,
                yes,
            }.WithAction(
                async (run, ct) =>
                {
                    var erasing = run.Get(yes)
                        ? run.Node.PostAsync<DataChangeResult>(
                            "tenants/erase",
                            QueryText.Of(("tenant", run.Get(id))),
                            null,
                            ct
                        )
                        : throw ToolException.Usage(
                            $"The erasure of '{run.Get(id)}' cannot be undone. Add --yes."
                        );
                    await run.ShowAsync(erasing, () => "Erasing");
                    Print(run, "Erased", await erasing);
                    run.Output.Note(
                        "note: Rows in your own SQL tables were not erased. Delete them too."
                    );
                }
            ),
        };
    }

    private static async Task ExportAsync(CommandRun run, string file, CancellationToken ct)
    {
        var path = file is "-" ? null : run.Terminal.PathOf(file);
        if (Path.Exists(path))
        {
            throw ToolException.Usage($"'{file}' exists. Delete the file, or choose another name.");
        }

        using var response = await run.Node.SendAsync(
            HttpMethod.Post,
            NodeClient.Api + "export",
            QueryText.Of(TargetOf(run)),
            null,
            ct
        );
        run.Output.Note("note: Your own SQL tables are not included. Export them separately.");
        await using var input = await response.Content.ReadAsStreamAsync(ct);
        if (path is null)
        {
            WarnOfMissingWork(run, await CopyAsync(input, run.Terminal.OpenOutput(), ct));
            return;
        }

        await using (var output = PrivateFiles.Replace(path + ".partial"))
        {
            var copying = CopyAsync(input, output, ct);
            await run.ShowAsync(copying, () => $"Received {Units.Bytes(output.Position)}");
            WarnOfMissingWork(run, await copying);
        }

        File.Move(path + ".partial", path);
        var bytes = new FileInfo(path).Length;
        if (run.Output.IsJson)
        {
            run.Output.Json(json => json.WriteNumber("bytes", bytes));
        }
        else
        {
            run.Output.Line(new(path, Tone.Good), $": {Units.Bytes(bytes)}");
        }
    }

    private static async Task NotePausesAsync(CommandRun run, CancellationToken ct)
    {
        var query = QueryText.Of(("app", run.Get(App)), ("text", run.Get(Tenant)));
        var list = await run.Node.GetAsync<FlowRuleList>("flow/rules", query, ct);
        foreach (
            var rule in list.Value.Rules.Where(one =>
                one is { Paused: true, Function: null, Timer: null } && one.Key == run.Get(Tenant)
            )
        )
        {
            run.Output.Note(
                $"note: The {rule.Target} is paused. Check its waiting work, and run: "
                    + $"waverless flow resume {rule.App ?? "'*'"} {rule.Key}".TrimEnd()
            );
        }
    }

    /// <summary>Copies an export, and returns its last lines.</summary>
    private static async Task<string> CopyAsync(Stream input, Stream output, CancellationToken ct)
    {
        const int LastLinesBytes = 4096;
        var buffer = new byte[16 * LastLinesBytes];
        while (await input.ReadAsync(buffer.AsMemory(LastLinesBytes), ct) is > 0 and var read)
        {
            await output.WriteAsync(buffer.AsMemory(LastLinesBytes, read), ct);
            buffer.AsSpan(read, LastLinesBytes).CopyTo(buffer);
        }

        await output.FlushAsync(ct);
        return Encoding.UTF8.GetString(buffer, 0, LastLinesBytes);
    }

    private static void WarnOfMissingWork(CommandRun run, string lastLines)
    {
        if (lastLines.Split("\n{\"type\":\"work\",\"missing\":\"") is [_, var rest])
        {
            run.Output.Note(
                $"warning: The export lacks work, so its import needs --data-only. {rest.Split('"')[0]}"
            );
        }
    }

    private static (string, object?) TargetOf(CommandRun run) =>
        (run.Get(App), run.Get(Tenant)) switch
        {
            ({ } app, null) => ("app", app),
            (null, { } tenant) => ("tenant", tenant),
            _ => throw ToolException.Usage("Name either --app or --tenant."),
        };

    private static void Print(CommandRun run, string verb, NodeResponse<DataChangeResult> response)
    {
        run.Output.PrintResponse(
            response,
            $"{verb} {Units.Count(response.Value.Keys, "key")} ({Units.Bytes(response.Value.Bytes)}) "
                + $"and {Units.Count(response.Value.Records, "record")} of work"
        );
        if (response.Value.MissingWork is { } reason)
        {
            run.Output.Note($"warning: Some work was not deleted. {reason}");
        }
    }

    private static TextTable TableOf(TenantList list)
    {
        var table = new TextTable("Tenant") { EmptyText = "No tenants." };
        Array.ForEach(list.Tenants, tenant => table.Add(tenant));
        return table;
    }
}
