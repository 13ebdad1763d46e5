using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Concurrency;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;
using static Waverless.Scripts.CSharp.Compiling.CompilerLimits;

namespace Waverless.Scripts.CSharp.Compiling;

/// <summary>Turns the files of a package into assemblies, and caches the results. Thread-safe.</summary>
internal sealed class CSharpCompiler(
    SandboxEngine engine,
    BackgroundHealth health,
    ILogger logger,
    CancellationToken stopping = default
)
{
    /// <summary>Size of a request from which the whole time limit applies.</summary>
    private const double LargeBytes = 32 << 10;

    private readonly CompilerSandbox _sandbox = new(engine, health, logger, stopping);

    /// <summary>Loads the compiler ahead of its first use, which retries after a failure.</summary>
    public async Task WarmUpAsync() =>
        await ((Task)_sandbox.GetImageAsync()).ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing
        );

    /// <exception cref="ScriptRejectedException">The script is invalid or has exceeded a limit.</exception>
    public async Task<CompiledScript> CompileAsync(
        ScriptPreparation preparation,
        string grants,
        TimeSpan timeout,
        CancellationToken ct
    )
    {
        var files = SelectFiles(preparation.Files);
        var entry = files.Exists(file => file.IsSource)
            ? CompilerRequest.EntrySource
            : CompilerRequest.EntryLibrary;
        var request = CompilerMessages.Encode(new CompilerRequest(grants, files).Write);
        var key = $"{CompilerSandbox.Key} {Convert.ToHexStringLower(SHA256.HashData(request))}";
        var cached = engine.Host.Cache.Read(key);

        // Only pathological code makes a small script slow, so it gives way to other deployments sooner.
        var limit = timeout * Math.Clamp(request.Length / LargeBytes, 0.25, 1);
        var output = cached ?? await _sandbox.CompileAsync(preparation, entry, request, limit, ct);
        var result = CompilerMessages.Decode(output, CompilerResult.Read);
        if (result.Errors.Count > 0)
        {
            throw new ScriptRejectedException(result.Errors.ConvertAll(ToDiagnostic));
        }

        var functions = NameFunctions(result.Functions);
        if (cached is null)
        {
            engine.Host.Cache.Write(key, output);
        }

        return new(result.Assemblies, functions, result.Warnings.ConvertAll(ToDiagnostic));

        ScriptDiagnostic ToDiagnostic(CompilerDiagnostic one) =>
            new(one.File is "" ? entry : one.File, one.Line, one.Column, one.Message);
    }

    private static List<CompilerFile> SelectFiles(
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> all
    )
    {
        // An editor creates 'bin' and 'obj' in a folder that has a project file.
        var files = all.Where(file => file.Key.Split('/')[0] is not ("bin" or "obj"))
            .Where(file =>
                Path.GetExtension(file.Key).ToUpperInvariant() is ".CS" or ".DLL" or ".PDB"
            )
            .OrderBy(file => file.Key, StringComparer.Ordinal)
            .Select(file => new CompilerFile(file.Key, file.Value.ToArray()))
            .ToList();
        var sources = files.FindAll(file => file.IsSource);
        if (sources is [var source, ..] && all.ContainsKey(CompilerRequest.EntryLibrary))
        {
            throw Reject(
                source.Path,
                "The package has both source and 'script.dll'. Remove one of them."
            );
        }

        var bytes = sources.Sum(file => (long)file.Content.Length);
        return bytes <= SourceBytesMax
            ? files
            : throw Reject(
                CompilerRequest.EntrySource,
                $"The C# source has {bytes} bytes, but the limit is {SourceBytesMax}. "
                    + "Compile it yourself and deploy it as 'script.dll'."
            );
    }

    internal static ScriptRejectedException Reject(string file, string message) =>
        new(new ScriptDiagnostic(file, 0, 0, message));

    private static List<CompiledFunction> NameFunctions(List<CompiledFunction> methods)
    {
        var names = new HashSet<string>();
        return methods.ConvertAll(method =>
        {
            var name = FunctionSpelling.Of(method.Name);
            return names.Add(name)
                ? method with
                {
                    Name = name,
                }
                : throw new ScriptRejectedException(
                    new ScriptDiagnostic(
                        method.File,
                        method.Line,
                        method.Column,
                        $"Another method is already the function '{name}'. "
                            + $"Rename '{method.Name}' or make it internal."
                    )
                );
        });
    }
}

/// <summary>A script that the engine can load. The first assembly has the functions.</summary>
internal sealed record CompiledScript(
    IReadOnlyList<ScriptAssembly> Assemblies,
    IReadOnlyList<CompiledFunction> Functions,
    IReadOnlyList<ScriptDiagnostic> Warnings
);
