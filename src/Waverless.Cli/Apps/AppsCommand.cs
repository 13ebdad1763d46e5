using System.CommandLine;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Hosting.Api;

namespace Waverless.Cli.Apps;

/// <summary><c>waverless apps</c>: lists the deployed apps or shows one of them.</summary>
internal static class AppsCommand
{
    public static Command Create()
    {
        var app = new Argument<string?>("app")
        {
            Description = "The app to show, with its versions and functions",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var manifest = new Option<bool>("--manifest")
        {
            Description = "Prints only the manifest of the app",
        };
        var removed = new Option<bool>("--removed")
        {
            Description = "Lists the removed apps that still have data",
        };
        return new ToolCommand(
            "apps",
            "Lists the deployed apps or shows one of them",
            "waverless apps",
            "waverless apps shop"
        )
        {
            app,
            manifest,
            removed,
            ScopeOptions.Text,
            PageOptions.Limit,
            PageOptions.After,
        }.WithAction(
            (run, ct) =>
                run.GetOptional(app) is { } one ? ShowAsync(run, one, run.Get(manifest), ct)
                : run.Get(manifest) ? throw ToolException.Usage("--manifest requires an app.")
                : run.Get(removed) ? ListRemovedAsync(run, ct)
                : ListAsync(run, ct)
        );
    }

    private static async Task ListAsync(CommandRun run, CancellationToken ct)
    {
        var query = QueryText.Of(
            ("text", run.Get(ScopeOptions.Text)),
            ("limit", run.Get(PageOptions.Limit)),
            ("after", run.Get(PageOptions.After))
        );
        var response = await run.Node.GetAsync<AppList>("apps", query, ct);
        run.Output.PrintResponse(response, TableOf);
        foreach (var line in CompileProgress.Describe(response.Value.Compiling))
        {
            run.Output.Note(line);
        }

        run.NoteNext(response.Value);
    }

    private static async Task ListRemovedAsync(CommandRun run, CancellationToken ct)
    {
        var response = await run.Node.GetAsync<RemovedAppList>("removed-apps", QueryText.None, ct);
        var table = new TextTable("App", "State") { EmptyText = "No removed app has data." };
        foreach (var app in response.Value.Apps)
        {
            table.Add(app.App, app.Pending ? "being removed" : "data kept");
        }

        run.Output.PrintResponse(response, _ => table);
    }

    private static async Task ShowAsync(
        CommandRun run,
        string app,
        bool isManifest,
        CancellationToken ct
    )
    {
        var path = "apps/" + Uri.EscapeDataString(app);
        var (detail, json) = await run.Node.GetAsync<AppDetail>(path, QueryText.None, ct);
        if (run.Output.IsJson)
        {
            run.Output.Json(json);
            return;
        }

        if (isManifest)
        {
            run.Output.Text(detail.Manifest?.TrimEnd() ?? "");
            return;
        }

        run.Output.Members(
            ("app", detail.App),
            ("version", detail.Version),
            ("deployed", detail.Deployed),
            ("runtime", detail.Runtime),
            ("backlog", detail.Backlog),
            ("dead letters", detail.DeadLetters)
        );
        run.Output.Table(FunctionTable.Of(detail.Functions));
        run.Output.Table(VersionsOf(detail));
    }

    private static TextTable TableOf(AppList response)
    {
        var table = new TextTable(
            "App",
            "Version",
            "Runtime",
            ">Functions",
            ">Calls/min",
            ">Failed",
            ">p99",
            ">Backlog",
            ">Dead letters"
        )
        {
            EmptyText = "No apps are deployed. To deploy one, run 'waverless deploy FOLDER'.",
        };
        foreach (var app in response.Apps)
        {
            table.Add(
                new(app.App, Tone.Strong),
                app.Version[..Math.Min(12, app.Version.Length)],
                app.Runtime,
                $"{app.Functions}",
                Units.Count(app.Invocations),
                Phrases.Failures(app.Failures),
                Units.Duration(app.P99Ms),
                Units.Count(app.Backlog),
                Phrases.Failures(app.DeadLetters)
            );
        }

        return table;
    }

    private static TextTable VersionsOf(AppDetail app)
    {
        var table = new TextTable("Version", "Active", "Deployed");
        foreach (var version in app.Versions)
        {
            table.Add(
                version.Version,
                version.Active ? new Phrase("active", Tone.Good) : "",
                Units.Time(version.Deployed)
            );
        }

        return table;
    }
}
