using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps.Packaging;
using Waverless.Scripts.Grants;
using Waverless.Scripts.JavaScript.Engine;
using Waverless.Scripts.JavaScript.Modules;
using Waverless.Scripts.JavaScript.Running;
using Waverless.Scripts.JavaScript.TypeScript;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.JavaScript;

/// <summary>Runs ES modules with QuickJS.</summary>
internal sealed class JavaScriptLanguage(IServiceProvider services) : IScriptLanguage
{
    private EngineImage? _engine;
    private TypeScriptCompiler? _typeScript;

    public string Name => "javascript";

    public IReadOnlyList<string> EntryFiles { get; } =
    [ScriptFiles.JavaScript, ScriptFiles.TypeScript];

    public async Task StartAsync(CancellationToken ct)
    {
        _engine = await EngineImage.LoadAsync(services.GetRequiredService<SandboxHost>(), ct);
        _typeScript = new(_engine.Engine, ct);
    }

    public async Task<IPreparedScript> PrepareAsync(
        ScriptPreparation preparation,
        CancellationToken ct
    )
    {
        var engine = _engine!;
        var compilation = new ScriptCompilation(
            engine,
            preparation,
            preparation.Files.ContainsKey(ScriptFiles.JavaScript)
                ? new ModuleFiles(preparation.Files)
                : await _typeScript!.CompileAsync(preparation, ct),
            GrantCatalog.Of(services).For(preparation.App).Names
        );
        var settings = SandboxSettings.Of(preparation, ct);
        return await RunAsync(compilation.CaptureEvaluated)
            ?? await RunAsync(compilation.CaptureCompiled);

        async Task<T> RunAsync<T>(Func<Sandbox, T> step)
        {
            using var sandbox = await engine.Image.OpenAsync(settings);
            try
            {
                return await sandbox.RunAsync(null, sandbox, step);
            }
            finally
            {
                preparation.AddProcessorTime(sandbox.ProcessorTime);
            }
        }
    }

    public ScriptDeclarations GetDeclarations(string app)
    {
        var parts = EmbeddedFiles
            .ReadPrelude(".d.ts")
            .Values.Select(file => Encoding.UTF8.GetString(file.Span));
        var grants = GrantCatalog.Of(services).For(app);
        return new("waverless.d.ts", string.Join('\n', parts.Prepend(grants.TypeScript)));
    }
}
