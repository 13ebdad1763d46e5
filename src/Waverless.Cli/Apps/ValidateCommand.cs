using System.CommandLine;
using Waverless.Apps;
using Waverless.Apps.Reading;
using Waverless.Cli.Commands;
using Waverless.Cli.Nodes;
using Waverless.Cli.Terminals;
using Waverless.Cluster.Files;

namespace Waverless.Cli.Apps;

/// <summary><c>waverless validate</c>: checks files with the same readers as a node.</summary>
internal static class ValidateCommand
{
    public static Command Create()
    {
        var paths = new Argument<string[]>("path")
        {
            Description =
                "Manifests, cluster files, folders or zip archives of apps, or folders of such apps",
            Arity = ArgumentArity.OneOrMore,
        };
        var name = new Option<string?>("--name")
        {
            Description = "The app's name, if it differs from the name of its folder",
            HelpName = "APP",
        };
        return new ToolCommand(
            "validate",
            "Checks manifests, app packages and cluster files without a node",
            "waverless validate apps/shop/app.yaml",
            "waverless validate apps cluster.yaml"
        )
        {
            paths,
            name,
        }.WithAction(
            (run, _) =>
            {
                Print(run.Output, CheckAll(run, run.Get(paths), run.Get(name)));
                return Task.CompletedTask;
            }
        );
    }

    private static List<ValidFile> CheckAll(CommandRun run, string[] paths, string? name)
    {
        var (valid, errors) = (new List<ValidFile>(), new List<string>());
        foreach (var path in paths)
        {
            try
            {
                valid.AddRange(Check(run, path, name));
            }
            catch (AppRejectedException invalid)
            {
                var what = invalid.App is { } app ? $"The app '{app}' in '{path}'" : $"'{path}'";
                errors.Add(NodeFailures.ListOf($"{what} is not valid:", invalid.Reasons));
            }
        }

        return errors is []
            ? valid
            : throw new ToolException(ExitCode.Failed, "file_invalid", string.Join('\n', errors));
    }

    private static IEnumerable<ValidFile> Check(CommandRun run, string shown, string? name)
    {
        var path = run.Terminal.PathOf(shown);
        var folder = Path.GetFileName(path) is "app.yaml" or "app.yml"
            ? Path.GetDirectoryName(path)
            : null;
        if (LocalScript.Find(run, folder ?? shown) is { CanBeGuestSource: false })
        {
            throw ToolException.Usage(
                $"'{shown}' belongs to a script, whose manifest depends on its exports. Check it on a node "
                    + "with 'waverless scripts check'."
            );
        }

        if (!Path.Exists(path))
        {
            throw new ToolException(ExitCode.NotFound, "not_found", $"'{shown}' does not exist.");
        }

        if (Directory.Exists(path) || path.EndsWith(".zip", StringComparison.OrdinalIgnoreCase))
        {
            return DeployCommand
                .Find(path, name)
                .Select(package => Accept(package.Manifest, package.Warnings));
        }

        var content = File.ReadAllBytes(path);
        if (folder is null && IsClusterFile(content))
        {
            var conflicts = ClusterFileReader.Read(content, shown).FindHttpConflicts();
            return [new(shown, null, [.. conflicts.Select(conflict => $"{shown}: {conflict}")])];
        }

        var parent = new FileInfo(path).Directory!.Name;
        name ??= NameRules.RefuseApp(parent) is null ? parent : "app";
        var errors = new ErrorList(shown);
        return ManifestReader
            .Parse(content, name, errors)
            .Select(app => Accept(app, errors.Warnings.Select(warning => warning.ToString())));

        ValidFile Accept(AppManifest app, IEnumerable<string> warnings)
        {
            KeySetRules.Check(app);
            EveryNodeRules.Check(app);
            return new(shown, app.Name, [.. warnings]);
        }
    }

    private static bool IsClusterFile(byte[] content)
    {
        var ignored = new ErrorList("");
        return YamlText.Decode(content, ignored) is { } text
            && YamlTreeReader.Read(text, ignored) is YamlMapping root
            && root.Find("nodes") is not null
            && root.Find("fns") is null;
    }

    private static void Print(CommandOutput output, List<ValidFile> files)
    {
        foreach (var warning in files.SelectMany(file => file.Warnings).Distinct())
        {
            output.Note($"warning: {warning}");
        }

        if (!output.IsJson)
        {
            foreach (var (path, app, _) in files)
            {
                output.Text(
                    $"{path}: {(app is null ? "the cluster file" : $"the app '{app}'")} is valid."
                );
            }

            return;
        }

        output.Json(json =>
        {
            json.WriteStartArray("valid");
            foreach (var (path, app, warnings) in files)
            {
                json.WriteStartObject();
                json.WriteString("path", path);
                json.WriteString("app", app);
                json.WriteStartArray("warnings");
                warnings.ForEach(json.WriteStringValue);
                json.WriteEndArray();
                json.WriteEndObject();
            }

            json.WriteEndArray();
        });
    }

    /// <summary>A checked app, or a cluster file if <c>App</c> is null.</summary>
    private sealed record ValidFile(string Path, string? App, List<string> Warnings);
}
