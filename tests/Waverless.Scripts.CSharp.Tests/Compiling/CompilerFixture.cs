using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Scripts.CSharp.Engine;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.CSharp.Compiling;

/// <summary>A host, and a compiler that tests can call without a deployment.</summary>
public sealed class CompilerFixture : IAsyncLifetime
{
    internal ScriptTestHost Host { get; private set; } = null!;

    internal SandboxHost Sandboxes => Host.Services.GetRequiredService<SandboxHost>();

    internal SandboxEngine Engine { get; private set; } = null!;

    private CSharpCompiler Compiler => field ??= new(Engine, new(), NullLogger.Instance);

    public async ValueTask InitializeAsync()
    {
        if (!FullRun.IsSelected)
        {
            return;
        }

        Host = await ScriptTestHost.StartAsync(scripts => scripts.AddCSharp());
        Engine = await MonoModule.LoadAsync(Sandboxes, TestContext.Current.CancellationToken);
    }

    /// <summary>Returns an engine that has only a memory, so that no compiler can start in it.</summary>
    internal Task<SandboxEngine> LoadEmptyEngineAsync() =>
        Sandboxes.LoadEngineAsync(
            "empty",
            (byte[])[0, .. "asm"u8, 1, 0, 0, 0, 5, 3, 1, 0, 1, 7, 10, 1, 6, .. "memory"u8, 2, 0],
            new(),
            TestContext.Current.CancellationToken
        );

    public ValueTask DisposeAsync() => Host?.DisposeAsync() ?? default;

    internal static ScriptPreparation Prepare(Script script) =>
        new()
        {
            App = "app",
            Files = script.Files,
            Hash = "",
            MemoryBytesMax = 0,
            Timeout = TimeSpan.Zero,
        };

    internal static Script Method(string body) =>
        Script.CSharp(
            $"public static class Rules {{ public static object? Run(int a) {{\n{body}\n}} }}"
        );

    internal Task<CompiledScript> CompileAsync(Script script, double seconds = 300) =>
        Compiler.CompileAsync(
            Prepare(script),
            "",
            TimeSpan.FromSeconds(seconds),
            TestContext.Current.CancellationToken
        );

    internal Task<ScriptRejectedException> RejectAsync(Script script, double seconds = 300) =>
        Assert.ThrowsAsync<ScriptRejectedException>(() => CompileAsync(script, seconds));
}

[CollectionDefinition]
public sealed class SharedCompiler : ICollectionFixture<CompilerFixture>;
