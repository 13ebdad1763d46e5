using System.Runtime.InteropServices;
using System.Runtime.Loader;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Scripts.CSharp.Generated;

/// <summary>Compares the engine with .NET. <see cref="TestSeed"/> selects the programs.</summary>
public sealed class RandomProgramTests
{
    private const int Methods = 30;

    /// <summary>Turns off the JIT's optimizer for the expected results. The IL stays the same.</summary>
    /// <remarks>
    /// The optimizer of .NET 10 lets a division in a loop throw before earlier assignments. On x64, it
    /// also compares a rotated value with 0 by a flag that the rotation does not set.
    /// </remarks>
    private const string Unoptimized = "[assembly: System.Diagnostics.Debuggable(true, true)]";

    private static MetadataReference[] References => field ??= ReadReferences();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [DeepRunFact]
    public async Task A_random_program_has_the_same_results_as_in_the_host()
    {
        await using var host = await ScriptTestHost.StartAsync(scripts =>
            scripts
                .AddCSharp()
                .Configure(options =>
                    options.Timeout = options.CompilationTimeout = TimeSpan.FromMinutes(10)
                )
        );
        using var reader = new StreamReader(
            GetType().Assembly.GetManifestResourceStream("Harness")!
        );
        var harness = await reader.ReadToEndAsync(Ct);
        var failures = 0;
        foreach (var seed in TestSeed.Range(1))
        {
            await foreach (var difference in CompareAsync(host, harness, seed))
            {
                failures++;
                TestContext.Current.TestOutputHelper!.WriteLine($"Seed {seed}, {difference}");
            }
        }

        Assert.True(
            failures == 0,
            $"{failures} methods differ. The output has their seeds and source."
        );
    }

    private static async IAsyncEnumerable<string> CompareAsync(
        ScriptTestHost host,
        string harness,
        int seed
    )
    {
        var generator = new ProgramGenerator(seed);
        var names = Enumerable.Range(0, Methods).Select(i => $"M{i}").ToList();
        var methods = names.ConvertAll(generator.WriteMethod);
        var source = $$"""
            partial class Harness {
            static readonly Delegate[] Methods = [{{string.Join(", ", names)}}];
            {{string.Join('\n', methods)}}
            }
            """;

        // The compiler in the sandbox is slow, so most programs are deployed as libraries.
        await host.DeployAsync(
            "random",
            seed % 20 == 0
                ? Script.CSharp(source).WithFile("harness.cs", harness)
                : Script.Library(Compile(seed, harness, source))
        );
        var context = new AssemblyLoadContext(null, isCollectible: true);
        using var stream = new MemoryStream(Compile(seed, Unoptimized, harness, source));
        var run = context.LoadFromStream(stream).GetType("Harness")!.GetMethod("Run")!;
        for (var i = 0; i < Methods; i++)
        {
            var expected = await (Task<string>)run.Invoke(null, [i])!;
            var actual = "";
            var failure = await Record.ExceptionAsync(async () =>
                actual = (await host.CallAsync("random/run", $"{i}")).Trim('"')
            );
            if (actual != expected)
            {
                var call = expected
                    .AsSpan(0, expected.AsSpan().CommonPrefixLength(actual))
                    .Count(' ');
                yield return $"n = {call}: {failure?.Message}\n{methods[i]}";
            }
        }

        context.Unload();
    }

    private static byte[] Compile(int seed, params string[] sources)
    {
        var level = seed % 4 == 3 ? OptimizationLevel.Debug : OptimizationLevel.Release;
        using var library = new MemoryStream();
        var result = CSharpCompilation
            .Create(
                "script",
                sources.Select(source => CSharpSyntaxTree.ParseText(source, cancellationToken: Ct)),
                References,
                new(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: level)
            )
            .Emit(library, cancellationToken: Ct);
        var errors = result.Diagnostics.Where(one => one.Severity == DiagnosticSeverity.Error);
        Assert.True(result.Success, $"Seed {seed}: {string.Join('\n', errors)}\n{sources[^1]}");
        return library.ToArray();
    }

    private static MetadataReference[] ReadReferences()
    {
        var packs = Path.Combine(
            RuntimeEnvironment.GetRuntimeDirectory(),
            "../../../packs/Microsoft.NETCore.App.Ref"
        );
        var folder = Path.Combine(Directory.GetDirectories(packs, "10.*")[0], "ref/net10.0");
        return
        [
            .. Directory
                .GetFiles(folder, "*.dll")
                .Select(path => MetadataReference.CreateFromFile(path)),
        ];
    }
}
