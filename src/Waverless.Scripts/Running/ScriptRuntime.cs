using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Apps;
using Waverless.Apps.Packaging;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Hosting.Extending;
using Waverless.Hosting.Logs;
using Waverless.Hosting.Threads;
using Waverless.Runtime;
using Waverless.Scripts.Grants;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Usage;
using Waverless.Wasm.Settings;

namespace Waverless.Scripts.Running;

/// <summary>The functions that a script exports, and the compiler's warnings.</summary>
internal sealed record ScriptSummary(
    IReadOnlyList<string> Exports,
    IReadOnlyList<ScriptDiagnostic> Warnings
);

/// <summary>Loads the apps that are scripts of one of the host's languages.</summary>
internal sealed class ScriptRuntime : IBuiltInRuntime, ISandboxRuntime, IHostedService, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly LanguageEngine[] _engines;
    private ITimer? _sweeps;
    private bool _isDisposed;

    public ScriptRuntime(IServiceProvider services)
    {
        Languages = [.. services.GetServices<IScriptLanguage>()];
        if (Languages.Count == 0)
        {
            throw new InvalidOperationException(
                "AddScripts has no language. Call AddJavaScript() from the package "
                    + "Waverless.Scripts.JavaScript, or AddCSharp() from Waverless.Scripts.CSharp."
            );
        }

        Services = services;
        Options = services.GetRequiredService<IOptions<ScriptOptions>>().Value;
        Time = NodeClock.Of(services);
        Logger = services.GetRequiredService<NodeLoggers>().CreateLogger("Waverless.Scripts");
        Health = services.GetRequiredService<BackgroundHealth>();
        Usage = services.GetRequiredService<UsageLedger>();
        Metrics = new(services, () => Cache?.Bytes ?? 0);
        Quotas = ScriptQuotas.Of(this);
        Cache = new(Options, Usage, Metrics, Time, Logger, _stopping.Token);
        _engines =
        [
            .. Languages.Select(language => new LanguageEngine(
                language,
                Options.PreparationsMax,
                Health,
                Logger
            )),
        ];
    }

    public string Name => "script";

    public AppBoundary Boundary =>
        Services.GetRequiredService<IOptions<ScriptPermissions>>().Value.Boundary;

    public FunctionLimits GeneratedLimits =>
        new()
        {
            Timeout = Options.Timeout,
            Memory = Options.MemoryBytes,
            Concurrency = Options.Concurrency,
        };

    public IReadOnlyList<IScriptLanguage> Languages { get; }

    public IServiceProvider Services { get; }

    public ScriptOptions Options { get; }

    public TimeProvider Time { get; }

    public ILogger Logger { get; }

    public BackgroundHealth Health { get; }

    public UsageLedger Usage { get; }

    public ScriptMetrics Metrics { get; }

    /// <summary>Null if the host has no quota.</summary>
    public ScriptQuotas? Quotas { get; }

    public ScriptCache Cache { get; }

    // The entry files are not claimed as ArtifactFiles, because other kinds of apps may contain them.
    public bool Recognizes(AppPackage package) => EngineOf(package.Files) is not null;

    /// <summary>Returns null if the files are not a script of one of the host's languages.</summary>
    public IScriptLanguage? LanguageOf(IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files) =>
        EngineOf(files)?.Language;

    /// <summary>Prepares a script. A deployment of the same code and memory limit uses the result.</summary>
    /// <exception cref="ScriptRejectedException">The script cannot run.</exception>
    public async Task<ScriptSummary> InspectAsync(
        string app,
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files,
        long memoryBytes,
        CancellationToken ct
    )
    {
        var engine =
            EngineOf(files)
            ?? throw new ArgumentException("The files are not a script.", nameof(files));
        var source = new ScriptSource(app, engine, ScriptDefaults.Pin(files), memoryBytes);
        source.Check(Options, Languages);
        var cached = await Cache.AcquireAsync(source, isForCall: false, ct);
        var summary = new ScriptSummary(cached.Script!.Exports, cached.Script.Warnings);
        cached.Release();
        return summary;
    }

    public async ValueTask<ILoadedApp> LoadAsync(AppVersion version, CancellationToken ct)
    {
        var package = version.Package;
        ScriptRules.CheckSettings(package.Manifest);
        var warnings = SettingRules.Check(package, Services);
        var isOfHost =
            Services.GetRequiredService<AppStartup>().BuiltInHashOf(version.App) == version.Hash;
        var app = new LoadedScript(
            this,
            EngineOf(package.Files)!,
            isOfHost ? ScriptDefaults.Pin(package) : package
        );

        // A stored version was checked when it was deployed. The host's folders can change between starts.
        if (!package.IsRestored || isOfHost)
        {
            await app.StartAsync(ct);
        }

        if (app.Traits.Secrets is { } mask)
        {
            warnings.AddRange(
                new AppSettings(version.App, Services, mask).LoadSecrets(package.Manifest)
            );
        }

        foreach (var warning in warnings)
        {
            Wasm.Outbound.Log.HostSettingMissing(Logger, version.App, warning);
        }

        return app;
    }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        foreach (var engine in _engines)
        {
            _ = engine.StartAsync(_stopping.Token);
        }

        var interval = TimeSpan.FromSeconds(
            Math.Clamp(Options.IdleTimeout.TotalSeconds / 4, 0.01, 10)
        );
        _sweeps = Time.CreateTimer(_ => Cache.Sweep(), null, interval, interval);
        Services.GetRequiredService<DeferredStart>().WhenJoined(Usage.Start);
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Usage.StopAsync();

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
        {
            _sweeps?.Dispose();
            _stopping.Cancel();
            _stopping.Dispose();
            Cache.Dispose();
        }
    }

    private LanguageEngine? EngineOf(IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files) =>
        PackageContent.ArtifactPaths.Any(files.ContainsKey)
            ? null
            : Array.Find(_engines, engine => ScriptSource.EntriesOf(engine.Language, files).Any());
}
