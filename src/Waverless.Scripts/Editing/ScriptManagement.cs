using System.Text;
using Waverless.Apps;
using Waverless.Hosting;
using Waverless.Hosting.Api;
using Waverless.Hosting.Views;

namespace Waverless.Scripts.Editing;

/// <summary>Converts between the records of the management API and the public API of scripts.</summary>
internal sealed class ScriptManagement(
    IScripts scripts,
    ScriptPackager packager,
    NodeApps apps,
    IScriptUsage usage
) : IScriptManagement
{
    public string[] Languages => [.. scripts.Languages.Select(NameOf)];

    public async Task<ScriptSourceInfo?> FindAsync(
        string app,
        string? version,
        CancellationToken ct
    )
    {
        if (await scripts.FindAsync(app, version, ct) is not { Script: var script } stored)
        {
            return null;
        }

        var files = script
            .Files.OrderBy(file => file.Key != script.Parts.Entry)
            .Select(file => ScriptFileInfo.Of(file.Key, file.Value));
        return new(
            app,
            stored.Version,
            NameOf(script.Language),
            [.. files, new(ManifestTemplate.ManifestFile, script.Manifest, null)],
            [.. stored.Functions]
        );
    }

    public async Task<DeploymentInfo> DeployAsync(string app, ScriptDraft draft)
    {
        var script = ScriptOf(app, draft.Files);
        var packed = await packager.PackAsync(
            app,
            draft.Replaces is null ? script : script.Replacing(draft.Replaces),
            CancellationToken.None
        );
        var version = await apps.DeployAsync(packed.Package, CancellationToken.None);
        return new(
            app,
            version,
            packed.Warnings is [] ? null : [.. packed.Warnings.Select(one => one.ToString())]
        );
    }

    public async Task<ScriptCheckInfo> CheckAsync(
        string app,
        ScriptDraft draft,
        CancellationToken ct
    )
    {
        var check = await scripts.CheckAsync(app, ScriptOf(app, draft.Files), ct);
        return new(
            [.. check.Functions],
            check.Manifest,
            Describe(check.Errors),
            Describe(check.Warnings)
        );
    }

    public async Task<ScriptTrialInfo> TryAsync(
        string app,
        ScriptTrialRequest request,
        CancellationToken ct
    )
    {
        var trial = await scripts.TryAsync(
            app,
            ScriptOf(app, request.Files),
            request.Function,
            request.Input,
            request.PartitionKey,
            ct
        );
        return new(
            HistoryNames.Of(trial.Status),
            trial.Output,
            trial.Error,
            trial.StackTrace,
            trial.Duration.TotalMilliseconds,
            Describe(trial.Errors),
            [.. trial.Logs.Select(Describe)],
            [.. trial.Writes.Select(Describe)],
            [.. trial.Messages.Select(Describe)]
        );
    }

    public ScriptFileInfo GetDeclarations(string app, string language)
    {
        var (name, text) = scripts.GetDeclarations(
            app,
            Enum.Parse<ScriptLanguage>(language, ignoreCase: true)
        );
        return new(name, text, null);
    }

    public async Task<ScriptUsageInfo> GetUsageAsync(string app, CancellationToken ct)
    {
        AppPackageReader.ValidateName(app);
        var used = await usage.GetAsync(app, ct);
        return new(
            app,
            used.Calls,
            used.Failures,
            used.ProcessorTime.TotalMilliseconds,
            used.PreparationTime.TotalMilliseconds,
            used.InputBytes,
            used.OutputBytes,
            used.StoreBytes,
            used.HttpBytes,
            used.LogBytes,
            used.CallBytes
        );
    }

    public ScriptProblemInfo[] ProblemsOf(AppRejectedException rejection) =>
        Describe(ScriptProblem.From(rejection));

    private static string NameOf(ScriptLanguage language) => language.ToString().ToLowerInvariant();

    private static Script ScriptOf(string app, ScriptFileInfo[] files)
    {
        var contents = new Dictionary<string, ReadOnlyMemory<byte>>(StringComparer.Ordinal);
        foreach (var (index, file) in files.Index())
        {
            if (
                file is null
                || (file.Text is null) == (file.Base64 is null)
                || !contents.TryAdd(file.Path, file.Base64 ?? Encoding.UTF8.GetBytes(file.Text!))
            )
            {
                throw new AppRejectedException(
                    app,
                    AppRejectionCode.PackageInvalid,
                    [
                        $"files[{index}] is invalid; expected a unique 'path', and 'text' or 'base64'.",
                    ]
                );
            }
        }

        return Script.Of(app, contents).KeepSettings();
    }

    private static ScriptProblemInfo[] Describe(IEnumerable<ScriptProblem> problems) =>
        [
            .. problems.Select(one => new ScriptProblemInfo(
                one.File,
                one.Line,
                one.Column,
                one.Message
            )),
        ];

    private static ScriptLineInfo Describe(ScriptLogLine line) =>
        new(line.Elapsed.TotalMilliseconds, line.Level.ToString(), line.Text);

    private static ReplayWriteInfo Describe(ScriptWrite write) =>
        new(
            write.IsDelete ? "delete" : "set",
            write.Key,
            KeyBase64: null,
            write.Text,
            UserData.BinaryOf(write.Value.Span),
            write.IsDelete ? null : write.Value.Length
        );

    private static ReplayMessageInfo Describe(ScriptMessage message) =>
        new(
            message.Function,
            message.Text,
            UserData.BinaryOf(message.Payload.Span),
            message.Delay > TimeSpan.Zero ? message.Delay.TotalMilliseconds : null
        );
}
