using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Apps.Reading;
using Waverless.Hosting;
using Waverless.Nodes;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Running;

namespace Waverless.Scripts.Editing;

/// <summary>A script as a package, with the text of its template.</summary>
internal sealed record PackedScript(
    AppPackage Package,
    string Manifest,
    IReadOnlyList<ScriptProblem> Warnings
);

/// <summary>Converts scripts to packages, and stored packages back to scripts.</summary>
internal sealed class ScriptPackager(
    NodeSource nodes,
    ScriptRuntime runtime,
    IApps apps,
    IServiceProvider services,
    IOptions<ScriptOptions> options,
    IOptions<WaverlessOptions> host
)
{
    private Node Node => nodes.Node;

    private AppVersions Versions => field ??= services.GetRequiredService<AppVersions>();

    public static AppRejectedException LanguageMissing(string app, string entry) =>
        new(app, AppRejectionCode.RuntimeMissing, [ScriptFiles.DescribeSetup(entry)]);

    public static AppPackage PackWithoutNode(string app, ScriptParts script, PackageLimits limits)
    {
        var content = ContentOf(app, script, limits);
        var template = new ManifestTemplate(app, script.Manifest, new()).Apply(script.Edits, new());
        if (template.IsOpen)
        {
            throw new AppRejectedException(
                app,
                AppRejectionCode.ManifestInvalid,
                ["Only a node can find a script's exports. Pass the script to IApps.DeployAsync."]
            );
        }

        Add(content, ManifestTemplate.ManifestFile, template.Text);
        return content.ToPackage() with { Replaces = script.Replaces };
    }

    /// <exception cref="AppRejectedException">The source or the manifest has errors.</exception>
    public async Task<PackedScript> PackAsync(string app, Script script, CancellationToken ct)
    {
        var parts = script.Parts;
        var content = ContentOf(app, parts, host.Value.Packages);
        if (runtime.LanguageOf(parts.Files) is null)
        {
            throw LanguageMissing(app, parts.Entry);
        }

        if (parts.Manifest is null && parts.KeepsSettings != false)
        {
            var current = await FindPackageAsync(app, null, ct);
            var stored = ToScript(current)?.Script.Manifest;
            parts = parts with
            {
                // A permission that the code no longer gives must not stay without KeepSettings.
                Manifest =
                    stored is null || parts.KeepsSettings == true
                        ? stored
                        : new ManifestTemplate(app, stored, options.Value).WriteRestrictions(),
                Replaces = parts.Replaces ?? current?.ContentHash ?? "",
            };
        }

        var template = new ManifestTemplate(app, parts.Manifest, options.Value).Apply(
            parts.Edits,
            options.Value
        );
        var summary = await InspectAsync(app, parts, template, ct);
        var warnings = summary.Warnings.Select(ScriptProblem.Of).ToList();
        if (template.IsOpen)
        {
            CheckExports(app, parts.Entry, summary.Exports);
            warnings.AddRange(await CheckNamedAsync(app, parts, template, summary.Exports, ct));
            Add(content, ScriptFiles.Template, template.Text);
        }

        Add(
            content,
            ManifestTemplate.ManifestFile,
            template.IsOpen ? template.Expand(summary.Exports) : template.Text
        );
        var package = content.ToPackage() with { Replaces = parts.Replaces };
        if (Node.Deployer.RuntimeOf(package) is var claimant && claimant != runtime.Name)
        {
            throw Rejected(
                app,
                parts.Entry,
                $"The runtime '{claimant}' claims the files. Remove its file from the script."
            );
        }

        return new(
            ScriptDefaults.Pin(package),
            template.Text,
            [.. warnings, .. package.Warnings.Select(ScriptProblem.Of)]
        );
    }

    /// <inheritdoc cref="IScripts.FindAsync"/>
    public async Task<StoredScript?> FindAsync(string app, string? version, CancellationToken ct) =>
        ToScript(await FindPackageAsync(app, version, ct));

    private static StoredScript? ToScript(AppPackage? package)
    {
        if (package is null || ScriptFiles.EntryOf(package.Files.ContainsKey) is null)
        {
            return null;
        }

        var files = package.Files.ToDictionary();
        if (ScriptDefaults.IsTyped(files))
        {
            files.Remove(ScriptDefaults.File);
        }
        else if (ScriptDefaults.IsJavaScript(files))
        {
            // An edit of the source must not change the types of its values.
            files.TryAdd(ScriptDefaults.File, Encoding.UTF8.GetBytes(ScriptDefaults.Untyped));
        }

        if (files.Remove(ScriptFiles.Template, out var template))
        {
            files[files.Keys.First(PackageContent.IsManifest)] = template;
        }

        return new(
            package.ContentHash,
            Script.Of(package.Manifest.Name, files),
            [.. package.Manifest.Functions.Select(one => one.Name)]
        );
    }

    private static PackageContent ContentOf(string app, ScriptParts script, PackageLimits limits)
    {
        AppPackageReader.ValidateName(app);
        if (!script.TextErrors.IsEmpty)
        {
            throw Rejected(
                app,
                new([.. script.TextErrors.Values.Select(error => error.ToDiagnostic())])
            );
        }

        var content = new PackageContent(app, limits);
        foreach (var (path, bytes) in script.Files)
        {
            // Such a file would grant permissions, or make another runtime run the app without a sandbox.
            if (path != script.Entry && IsReserved(path))
            {
                throw Rejected(
                    app,
                    path,
                    "The name is reserved for manifests and programs. Rename the file."
                );
            }

            content.RegisterPath(path, isFolder: false);
            content.Add(path, bytes);
        }

        return content;
    }

    private static bool IsReserved(string path) =>
        path
            is ScriptFiles.Template
                or ScriptFiles.JavaScript
                or ScriptFiles.CSharp
                or ScriptFiles.Library
        || PackageContent.IsManifest(path)
        || PackageContent.ArtifactPaths.Contains(path);

    private static void Add(PackageContent content, string path, string text)
    {
        content.RegisterPath(path, isFolder: false);
        content.Add(path, Encoding.UTF8.GetBytes(text));
    }

    private static void CheckExports(string app, string entry, IReadOnlyList<string> exports)
    {
        if (exports.Count is 0 or > AppManifest.FunctionsMax)
        {
            throw Rejected(
                app,
                entry,
                $"The script exports {exports.Count} functions; expected 1 to {AppManifest.FunctionsMax}."
            );
        }

        foreach (var name in exports)
        {
            if (NameRules.RefuseFunction(name) is { } reason)
            {
                throw Rejected(
                    app,
                    entry,
                    $"The name of the export '{EntryPath.Format(name)}' {reason}; "
                        + $"expected {NameRules.Expected}, all in ASCII."
                );
            }
        }
    }

    private static AppRejectedException Rejected(string app, string file, string message) =>
        Rejected(app, new(new ScriptDiagnostic(file, 0, 0, message)));

    private static AppRejectedException Rejected(string app, ScriptRejectedException cause) =>
        new(app, cause.Code, cause.Diagnostics.Select(one => one.ToString()), cause);

    private async Task<AppPackage?> FindPackageAsync(
        string app,
        string? version,
        CancellationToken ct
    )
    {
        var stored = (await apps.FindAsync(app, ct))?.Versions ?? [];
        version ??= AppVersions.CurrentOf(stored);
        return stored.Any(one => one.Hash == version)
            ? await Versions.ReadAsync(app, version!, ct)
            : null;
    }

    private async Task<ScriptSummary> InspectAsync(
        string app,
        ScriptParts script,
        ManifestTemplate template,
        CancellationToken ct
    )
    {
        try
        {
            // The script's top level runs before its manifest exists.
            var granted = Node.Deployer.Loader.FindGrants(app, hash: "")?.Limits.Memory;
            var memory = Math.Min(template.MemoryBytes, granted ?? long.MaxValue);
            return await runtime.InspectAsync(app, script.Files, memory, ct);
        }
        catch (ScriptRejectedException cause)
        {
            throw Rejected(app, cause);
        }
    }

    /// <summary>
    /// Returns warnings about stored settings whose export an edit has removed. Throws if this deployment's
    /// own settings lack an export, because the host relies on the function.
    /// </summary>
    private async Task<IEnumerable<ScriptProblem>> CheckNamedAsync(
        string app,
        ScriptParts script,
        ManifestTemplate template,
        IReadOnlyList<string> exports,
        CancellationToken ct
    )
    {
        var missing = template.Named.ExceptBy(exports, name => name.Value).ToList();
        if (missing.Count == 0)
        {
            return [];
        }

        var before = new ManifestTemplate(
            app,
            (await FindAsync(app, null, ct))?.Script.Manifest,
            options.Value
        );
        var kept = before
            .Named.Select(one => one.Value)
            .Except(script.Edits.Select(edit => edit.Function));
        var errors = new ErrorList(ManifestTemplate.ManifestFile);
        foreach (var name in missing.ExceptBy(script.HasNewManifest ? [] : kept, one => one.Value))
        {
            errors.Add(
                name,
                $"The script does not export {name.Kind}",
                FunctionSpelling.Of(name.Value) is var meant && exports.Contains(meant)
                    ? $"'{meant}'"
                    : $"one of: {YamlScalar.Shorten(string.Join(", ", exports))}"
            );
        }

        errors.ThrowIfAny(app);
        return missing.Select(name => new ScriptProblem(
            ManifestTemplate.ManifestFile,
            name.Line,
            name.Column,
            $"The script no longer exports {name.Kind}, so its triggers and settings have no effect."
        ));
    }
}
