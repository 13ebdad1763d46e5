using System.CommandLine;
using Waverless.Apps;
using Waverless.Cli.Commands;
using Waverless.Cli.Terminals;

namespace Waverless.Cli.New;

/// <summary><c>waverless new</c>: creates an app from a template.</summary>
internal static class NewCommand
{
    private static readonly Argument<string> Language = CreateLanguage();

    private static readonly Argument<string> Folder = new("folder")
    {
        Description = "A new folder. Its name becomes the name of the app",
    };

    public static Command Create() =>
        new ToolCommand(
            "new",
            "Creates an app from a template and prints how to run it",
            "waverless new python hello"
        )
        {
            Language,
            Folder,
        }.WithAction(RunAsync);

    private static Argument<string> CreateLanguage()
    {
        var language = new Argument<string>("language")
        {
            Description = "The programming language",
        };
        language.AcceptOnlyFromAmong([.. AppTemplate.All.Select(template => template.Language)]);
        return language;
    }

    private static async Task RunAsync(CommandRun run, CancellationToken ct)
    {
        var template = AppTemplate.All.Single(one => one.Language == run.Get(Language));
        var typed = run.Get(Folder);
        var folder = Path.TrimEndingDirectorySeparator(run.Terminal.PathOf(typed));
        var app = Path.GetFileName(folder);
        if (NameRules.RefuseApp(app) is { } reason)
        {
            throw ToolException.Usage(
                $"The folder name '{app}' is not a valid app name: the name {reason}."
            );
        }

        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
        {
            throw new ToolException(
                ExitCode.Refused,
                "folder_in_use",
                $"The folder {folder} is not empty; expected a new or empty folder."
            );
        }

        var files = await template.WriteAsync(folder, ct);
        var shown = Path.TrimEndingDirectorySeparator(typed);
        Print(run.Output, template, shown, files, NextCommands(template, shown, app).ToList());
        await NoteMissingAsync(run, template, ct);
    }

    /// <summary>Returns the shell commands that build, deploy and call the app.</summary>
    private static IEnumerable<string> NextCommands(AppTemplate template, string folder, string app)
    {
        string Placed(string text) =>
            text.Replace(AppTemplate.Name, folder, StringComparison.Ordinal);
        var path = Path.IsPathRooted(folder) ? folder : "./" + folder;
        foreach (var command in template.Build)
        {
            yield return command.StartsWith(AppTemplate.Name, StringComparison.Ordinal)
                ? path + command[AppTemplate.Name.Length..]
                : command.Replace(AppTemplate.Name, folder, StringComparison.Ordinal);
        }

        yield return $"waverless deploy {Placed(template.Deployed)}";
        yield return $"waverless invoke {app}/hello Ada";
    }

    private static void Print(
        CommandOutput output,
        AppTemplate template,
        string folder,
        IReadOnlyList<string> files,
        List<string> next
    )
    {
        if (output.IsJson)
        {
            output.Json(json =>
            {
                json.WriteString("folder", folder);
                json.WriteString("language", template.Language);
                Write("files", files);
                Write("next", next);

                void Write(string name, IEnumerable<string> texts)
                {
                    json.WriteStartArray(name);
                    foreach (var text in texts)
                    {
                        json.WriteStringValue(text);
                    }

                    json.WriteEndArray();
                }
            });
            return;
        }

        output.Line("Created ", new(folder, Tone.Good));
        output.Line(
            "  ",
            new($"waverless dev {folder}", Tone.Strong),
            "   runs the app and reloads changes"
        );
        output.Line("To deploy it to a running node:");
        next.ForEach(command => output.Line("  ", new(command, Tone.Strong)));
    }

    private static async Task NoteMissingAsync(
        CommandRun run,
        AppTemplate template,
        CancellationToken ct
    )
    {
        var missing = template
            .Programs.Select(names => names.Split('|'))
            .Where(names => names.All(name => run.Terminal.FindProgram(name) is null))
            .Select(names => names[0])
            .ToList();
        if (missing.Count > 0)
        {
            run.Output.Note(
                $"Required programs that are not in the PATH: {string.Join(", ", missing)}"
            );
        }

        if (
            template.Language == "rust"
            && run.Terminal.FindProgram("rustc") is { } rustc
            && !await RustTarget.IsInstalledAsync(rustc, ct)
        )
        {
            run.Output.Note(
                $"The Rust target for WebAssembly is missing. Run: rustup target add {RustTarget.Name}"
            );
        }
    }
}
