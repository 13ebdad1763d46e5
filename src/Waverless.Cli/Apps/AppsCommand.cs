using System.CommandLine;
using System.Text.Json;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;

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
        return new ToolCommand(
            "apps",
            "Lists the deployed apps or shows one of them",
            "waverless apps",
            "waverless apps shop"
        )
        {
            app,
            manifest,
            ScopeOptions.Text,
            PageOptions.Limit,
            PageOptions.After,
        }.WithAction(
            (run, ct) =>
                run.GetOptional(app) is { } one ? ShowAsync(run, one, run.Get(manifest), ct)
                : run.Get(manifest) ? throw ToolException.Usage("--manifest requires an app.")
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
        var answer = await run.Node.GetAsync("apps", query, ct);
        run.Output.PrintResponse(answer, () => TableOf(answer));
        run.NoteNext(answer);
    }

    private static async Task ShowAsync(
        CommandRun run,
        string app,
        bool isManifest,
        CancellationToken ct
    )
    {
        var path = "apps/" + Uri.EscapeDataString(app);
        var answer = await run.Node.GetAsync(path, QueryText.None, ct);
        if (run.Output.IsJson)
        {
            run.Output.Json(answer);
            return;
        }

        if (isManifest)
        {
            run.Output.Text(answer.Text("manifest")?.TrimEnd() ?? "");
            return;
        }

        run.Output.Members(
            answer,
            "app",
            "version",
            "deployed",
            "runtime",
            "backlog",
            "deadLetters"
        );
        run.Output.Table(FunctionTable.Of(answer.List("functions")));
        run.Output.Table(VersionsOf(answer));
    }

    private static TextTable TableOf(JsonElement answer)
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
        foreach (var app in answer.List("apps"))
        {
            table.Add(
                new(app.Text("app"), Tone.Strong),
                app.Text("version") is { } version ? version[..Math.Min(12, version.Length)] : null,
                app.Text("runtime"),
                app.Text("functions"),
                Units.Count(app.Number("invocations")),
                Phrases.Failures(app.Number("failures")),
                Units.Duration(app.Number("p99Ms")),
                Units.Count(app.Number("backlog")),
                Phrases.Failures(app.Number("deadLetters"))
            );
        }

        return table;
    }

    private static TextTable VersionsOf(JsonElement app)
    {
        var table = new TextTable("Version", "Active", "Deployed");
        foreach (var version in app.List("versions"))
        {
            table.Add(
                version.Text("version"),
                version.Flag("active") ? new Phrase("active", Tone.Good) : "",
                Units.Time(version.Time("deployed"))
            );
        }

        return table;
    }
}
