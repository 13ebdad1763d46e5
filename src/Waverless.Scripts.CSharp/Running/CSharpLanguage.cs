using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Concurrency;
using Waverless.Scripts.CSharp.Compiling;
using Waverless.Scripts.CSharp.Engine;
using Waverless.Scripts.Grants;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.CSharp.Running;

/// <summary>Runs C# scripts in Mono's interpreter.</summary>
internal sealed class CSharpLanguage(SandboxHost host, IServiceProvider services) : IScriptLanguage
{
    private CSharpCompiler? _compiler;
    private ScriptImages? _images;

    public string Name => "csharp";

    public IReadOnlyList<string> EntryFiles { get; } = ["app.cs", "script.dll"];

    public TimeSpan? SlowPreparationDelay => TimeSpan.FromSeconds(5);

    public async Task StartAsync(CancellationToken ct)
    {
        var engine = await MonoModule.LoadAsync(host, ct);
        var images = ScriptImages.LoadAsync(engine, ct);
        _compiler ??= new(
            engine,
            services.GetRequiredService<BackgroundHealth>(),
            services.GetRequiredService<ILogger<CSharpCompiler>>(),
            ct
        );
        _ = _compiler.WarmUpAsync();
        _images = await images;
    }

    public async Task<IPreparedScript> PrepareAsync(
        ScriptPreparation preparation,
        CancellationToken ct
    )
    {
        var script = await _compiler!.CompileAsync(
            preparation,
            GetDeclarations(preparation.App).Text,
            services.GetRequiredService<IOptions<ScriptOptions>>().Value.CompilationTimeout,
            ct
        );
        return new PreparedCSharp(
            script,
            await _images!.CreateAsync(script, preparation, ct),
            _images.Entry
        );
    }

    public ScriptDeclarations GetDeclarations(string app) =>
        new("Grants.g.cs", GrantCatalog.Of(services).For(app).CSharp);
}
