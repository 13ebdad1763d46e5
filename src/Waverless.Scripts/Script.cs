using System.Collections.Immutable;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Apps.Reading;
using Waverless.Scripts.Editing;

namespace Waverless.Scripts;

/// <summary>
/// The source and settings of a script, for <see cref="IApps.DeployAsync"/>. Immutable: each method returns
/// a changed copy.
/// </summary>
/// <remarks>
/// By default, each export is a function that accepts calls and messages and may use the app's own keys. It
/// has no HTTP route, no outbound HTTP, and the limits in <see cref="ScriptOptions"/>.
/// </remarks>
public sealed class Script : AppSource
{
    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    private Script(ScriptParts parts) => Parts = parts;

    /// <summary>The script's language. TypeScript counts as JavaScript.</summary>
    public ScriptLanguage Language =>
        Parts.Entry is ScriptFiles.JavaScript or ScriptFiles.TypeScript
            ? ScriptLanguage.JavaScript
            : ScriptLanguage.CSharp;

    /// <summary>Text of the main file, such as <c>app.js</c>. Null for a compiled library.</summary>
    public string? Source =>
        Parts.Entry == ScriptFiles.Library
            ? null
            : Encoding.UTF8.GetString(Files[Parts.Entry].Span);

    /// <summary>The files by path, without the manifest.</summary>
    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Files => Parts.Files;

    /// <summary>Text of the manifest, before <c>Configure</c> changes it. Null if there is none.</summary>
    public string? Manifest => Parts.Manifest;

    internal ScriptParts Parts { get; }

    /// <summary>Creates a script from a JavaScript module, which becomes <c>app.js</c>.</summary>
    /// <param name="source">Text of the module. It need not be trusted.</param>
    public static Script JavaScript(string source) =>
        new Script(new(ScriptFiles.JavaScript)).WithSource(source);

    /// <summary>Creates a script from a TypeScript module, which becomes <c>app.ts</c>.</summary>
    /// <param name="source">Text of the module. It need not be trusted. Its types are not checked.</param>
    public static Script TypeScript(string source) =>
        new Script(new(ScriptFiles.TypeScript)).WithSource(source);

    /// <summary>Creates a script from C# source, which becomes <c>app.cs</c>.</summary>
    /// <param name="source">Text of the file. It need not be trusted.</param>
    public static Script CSharp(string source) =>
        new Script(new(ScriptFiles.CSharp)).WithSource(source);

    /// <summary>Creates a script from a compiled .NET library, which becomes <c>script.dll</c>.</summary>
    /// <param name="assembly">Content of the library. It need not be trusted.</param>
    public static Script Library(ReadOnlySpan<byte> assembly) =>
        new Script(new(ScriptFiles.Library)).WithFile(ScriptFiles.Library, assembly);

    /// <summary>Reads a folder with app.js, app.ts, app.cs or script.dll.</summary>
    /// <param name="path">Path of the folder. An <c>app.yaml</c> in the folder is trusted.</param>
    /// <exception cref="AppRejectedException">The folder cannot be read or contains no script.</exception>
    public static new Script FromFolder(string path)
    {
        ArgumentException.ThrowIfNullOrEmpty(path);
        var script = Of(path, ScriptFiles.ReadFolder(path, path, PackageLimits.Default));
        return script.Manifest is { } manifest ? script.WithManifest(manifest) : script;
    }

    /// <summary>Creates a script from files with app.js, app.ts, app.cs or script.dll.</summary>
    /// <param name="files">Contents by path. They need not be trusted, so a manifest is rejected.</param>
    /// <exception cref="AppRejectedException">The files contain no script.</exception>
    public static new Script FromFiles(IEnumerable<KeyValuePair<string, byte[]>> files)
    {
        var all = files.ToDictionary(StringComparer.Ordinal);
        return all.Aggregate(
            new Script(new(EntryOf(null, all.ContainsKey))),
            (script, file) => script.WithFile(file.Key, file.Value)
        );
    }

    /// <summary>Replaces the text of the main file, such as <c>app.js</c>.</summary>
    /// <param name="source">The new text.</param>
    /// <exception cref="InvalidOperationException">The script is a compiled library.</exception>
    public Script WithSource(string source)
    {
        ArgumentNullException.ThrowIfNull(source);
        return Parts.Entry == ScriptFiles.Library
            ? throw new InvalidOperationException("A compiled library has no source. Use WithFile.")
            : WithFile(Parts.Entry, source);
    }

    /// <summary>Adds or replaces a file. The deployment rejects a manifest that is added this way.</summary>
    /// <param name="path">Relative path with forward slashes, such as <c>lib/tax.js</c>.</param>
    /// <param name="text">Text of the file.</param>
    public Script WithFile(string path, string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        try
        {
            return WithFile(path, StrictUtf8.GetBytes(text));
        }
        catch (EncoderFallbackException invalid)
        {
            // The deployment reports this error with its position, like any other error in the source.
            var before = text.AsSpan(0, invalid.Index);
            var error = new ScriptProblem(
                path,
                before.Count('\n') + 1,
                before.Length - before.LastIndexOf('\n'),
                "The text contains half of a surrogate pair; expected a \\u escape instead."
            );
            var parts = WithFile(path, Encoding.UTF8.GetBytes(text)).Parts;
            return new(parts with { TextErrors = parts.TextErrors.Add(path, error) });
        }
    }

    /// <inheritdoc cref="WithFile(string, string)" path="/summary"/>
    /// <param name="path">Relative path with forward slashes.</param>
    /// <param name="content">Content of the file, which is copied.</param>
    public Script WithFile(string path, ReadOnlySpan<byte> content)
    {
        ArgumentNullException.ThrowIfNull(path);
        return new(
            Parts with
            {
                Files = Parts.Files.SetItem(path, content.ToArray()),
                TextErrors = Parts.TextErrors.Remove(path),
            }
        );
    }

    /// <summary>Removes a file, if it exists.</summary>
    /// <param name="path">Path of a file other than the main file.</param>
    public Script WithoutFile(string path)
    {
        ArgumentOutOfRangeException.ThrowIfEqual(path, Parts.Entry);
        return new(
            Parts with
            {
                Files = Parts.Files.Remove(path),
                TextErrors = Parts.TextErrors.Remove(path),
            }
        );
    }

    /// <summary>Sets the manifest, which grants permissions and must therefore be trusted.</summary>
    /// <param name="yaml">
    /// Text of <c>app.yaml</c>. The function <c>"*"</c> stands for every export. Without <c>fns</c>, the
    /// exports get the defaults.
    /// </param>
    public Script WithManifest(string yaml)
    {
        ArgumentNullException.ThrowIfNull(yaml);
        return new(Parts with { Manifest = yaml, HasNewManifest = true });
    }

    /// <summary>Changes the settings of all functions, including those that later versions export.</summary>
    /// <param name="configure">Sets triggers, permissions and limits.</param>
    public Script Configure(Action<ScriptFunctionBuilder> configure) =>
        Configure(ManifestTemplate.EveryExport, configure);

    /// <summary>Changes the settings of one function. They override the settings of all functions.</summary>
    /// <param name="function">Name of the function or its export, which the source must have.</param>
    /// <param name="configure">Sets triggers, permissions and limits.</param>
    public Script Configure(string function, Action<ScriptFunctionBuilder> configure)
    {
        ArgumentException.ThrowIfNullOrEmpty(function);
        ArgumentNullException.ThrowIfNull(configure);
        var builder = new ScriptFunctionBuilder(FunctionSpelling.Of(function));
        configure(builder);
        return new(Parts with { Edits = Parts.Edits.AddRange(builder.Edits) });
    }

    /// <summary>
    /// Takes the settings from the app's active version, unless the script has a manifest. A new app gets
    /// the defaults.
    /// </summary>
    /// <remarks>Implies <see cref="Replacing"/> with the version from which the settings were read.</remarks>
    public Script KeepSettings() => new(Parts with { KeepsSettings = true });

    /// <summary>Starts from the default settings, and drops those of the app's active version.</summary>
    /// <remarks>A script otherwise keeps that version's restrictions.</remarks>
    public Script ResetSettings() => new(Parts with { KeepsSettings = false });

    /// <summary>
    /// Makes the deployment fail with <see cref="AppOperationError.VersionChanged"/> if another version is
    /// active. This prevents two editors from overwriting each other's changes.
    /// </summary>
    /// <param name="version">Content hash of the edited version. Null if the app must not exist yet.</param>
    public Script Replacing(string? version) => new(Parts with { Replaces = version ?? "" });

    /// <inheritdoc/>
    /// <remarks>Only a node can find the exports, so the manifest must list the functions.</remarks>
    public override ValueTask<AppPackage> ReadAsync(
        string app,
        PackageLimits limits,
        CancellationToken ct
    ) => new(ScriptPackager.PackWithoutNode(app, Parts, limits));

    internal override async ValueTask<AppPackage> ReadAsync(
        string app,
        PackageLimits limits,
        IServiceProvider services,
        CancellationToken ct
    )
    {
        var packager =
            services.GetService<ScriptPackager>()
            ?? throw ScriptPackager.LanguageMissing(app, Parts.Entry);
        return (await packager.PackAsync(app, this, ct)).Package;
    }

    /// <summary>Creates a script from trusted files, which can include the manifest.</summary>
    internal static Script Of(string app, IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files)
    {
        PackageContent.ThrowIfAmbiguous(app, files.ContainsKey);
        var parts = new ScriptParts(EntryOf(app, files.ContainsKey));
        parts = parts with { Files = parts.Files.AddRange(files) };
        if (files.Keys.FirstOrDefault(PackageContent.IsManifest) is not { } name)
        {
            return new(parts);
        }

        var errors = new ErrorList(name);
        var text = YamlText.Decode(files[name].Span, errors);
        errors.ThrowIfAny(app);
        return new(parts with { Files = parts.Files.Remove(name), Manifest = text });
    }

    private static string EntryOf(string? app, Func<string, bool> exists) =>
        ScriptFiles.EntryOf(exists)
        ?? throw new AppRejectedException(
            app,
            AppRejectionCode.PackageInvalid,
            [
                "The files are not a script; expected app.ts, app.js, app.cs or script.dll as the only "
                    + "program.",
            ]
        );
}

/// <summary>Languages of scripts.</summary>
public enum ScriptLanguage
{
    /// <summary>JavaScript modules.</summary>
    JavaScript,

    /// <summary>C# source or a compiled library.</summary>
    CSharp,
}

/// <summary>The content of a <see cref="Script"/>.</summary>
/// <param name="Entry">Path of the main file.</param>
internal sealed record ScriptParts(string Entry)
{
    public ImmutableSortedDictionary<string, ReadOnlyMemory<byte>> Files { get; init; } =
        ImmutableSortedDictionary.Create<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);

    public ImmutableDictionary<string, ScriptProblem> TextErrors { get; init; } =
        ImmutableDictionary<string, ScriptProblem>.Empty;

    public string? Manifest { get; init; }

    public ImmutableArray<ManifestEdit> Edits { get; init; } = [];

    /// <summary>Whether code has set the manifest, which thus does not come from a stored version.</summary>
    public bool HasNewManifest { get; init; }

    /// <summary>Null for the host's default.</summary>
    public bool? KeepsSettings { get; init; }

    /// <inheritdoc cref="AppPackage.Replaces"/>
    public string? Replaces { get; init; }
}
