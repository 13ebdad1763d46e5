using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Invocations;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts.Running;

/// <summary>A language with fixed costs, whose start and preparations a test can delay or fail.</summary>
internal sealed class EchoLanguage : IScriptLanguage
{
    public const string Manifest =
        "fns: {echo: {rpc: , messages: , retry: {attempts: 1}}, fail: {rpc: }}";
    public const long ScriptBytes = 1_000;

    public static readonly TimeSpan PreparationTime = TimeSpan.FromMilliseconds(100);
    public static readonly TimeSpan CallTime = TimeSpan.FromMilliseconds(1);

    private int _preparations;
    private int _alive;

    public string Name => "echo";

    public IReadOnlyList<string> EntryFiles => ["app.echo"];

    public TimeSpan? SlowPreparationDelay { get; set; }

    public Task Start { get; set; } = Task.CompletedTask;

    /// <summary>The task that the preparation of a source beginning with <c>slow</c> awaits.</summary>
    public Task Slow { get; set; } = Task.CompletedTask;

    /// <summary>The source that has a syntax error.</summary>
    public string Broken { get; set; } = "broken";

    public int Preparations => Volatile.Read(ref _preparations);

    public int Alive => Volatile.Read(ref _alive);

    public Task<ScriptTestHost> StartHostAsync(
        Action<ScriptsBuilder>? scripts = null,
        string? folder = null,
        Dictionary<string, string?>? settings = null
    ) =>
        ScriptTestHost.StartAsync(
            builder => builder.Services.AddSingleton<IScriptLanguage>(this),
            node =>
                node.AddScripts(builder => scripts?.Invoke(builder))
                    .Configure(options => options.DataFolder = folder),
            settings
        );

    public Task StartAsync(CancellationToken ct) => Start.WaitAsync(ct);

    public async Task<IPreparedScript> PrepareAsync(
        ScriptPreparation preparation,
        CancellationToken ct
    )
    {
        Interlocked.Increment(ref _preparations);
        preparation.AddProcessorTime(PreparationTime);
        var source = Encoding.UTF8.GetString(preparation.Files["app.echo"].Span);
        await (
            source.StartsWith("slow", StringComparison.Ordinal)
                ? Slow.WaitAsync(ct)
                : Task.CompletedTask
        );
        for (var line = 0; source == "noisy" && line <= ScriptCache.LinesMax; line++)
        {
            preparation.Log(Microsoft.Extensions.Logging.LogLevel.Information, "noise");
        }

        if (source == Broken)
        {
            throw new ScriptRejectedException(
                new ScriptDiagnostic("app.echo", 2, 7, "Unexpected token.")
            );
        }

        Interlocked.Increment(ref _alive);
        return new Prepared(this);
    }

    public ScriptDeclarations GetDeclarations(string app) => new("echo.txt", "");

    private sealed class Prepared(EchoLanguage language) : IPreparedScript
    {
        public IReadOnlyList<string> Exports => ["fail", "echo"];

        public long Bytes => ScriptBytes;

        public IScriptInstance CreateInstance(in ScriptCall call) => new Instance(call);

        public void Dispose() => Interlocked.Decrement(ref language._alive);
    }

    private sealed class Instance(ScriptCall call) : IScriptInstance
    {
        public TimeSpan ProcessorTime => CallTime;

        public ValueTask<ScriptStep> StartAsync() =>
            new(
                call.Export == 0
                    ? ScriptStep.Failed(InvocationStatus.BadPayload, new('x', 100_000))
                    : ScriptStep.Returned(call.Input.ToArray())
            );

        public ValueTask<ScriptStep> ResumeAsync(int id, ScriptReply reply) =>
            throw new NotSupportedException();

        public void Dispose() { }
    }
}

internal static class EchoHostExtensions
{
    public static Task<string> DeployEchoAsync(
        this ScriptTestHost host,
        string app,
        string source = ""
    ) => host.DeployAsync(app, EchoLanguage.Manifest, ("app.echo", source));
}
