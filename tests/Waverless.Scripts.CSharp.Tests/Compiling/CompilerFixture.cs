using Microsoft.Extensions.DependencyInjection;
using Waverless.Scripts.CSharp.Engine;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.CSharp.Compiling;

/// <summary>A host, and a compiler that tests can call without a deployment.</summary>
public sealed class CompilerFixture : IAsyncLifetime
{
    internal ScriptTestHost Host { get; private set; } = null!;

    internal SandboxHost Sandboxes => Host.Services.GetRequiredService<SandboxHost>();

    private CSharpCompiler Compiler =>
        field ??= new(Sandboxes, ct => MonoModule.LoadAsync(Sandboxes, ct));

    public async ValueTask InitializeAsync() =>
        Host = await ScriptTestHost.StartAsync(scripts => scripts.AddCSharp());

    public ValueTask DisposeAsync() => Host.DisposeAsync();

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
