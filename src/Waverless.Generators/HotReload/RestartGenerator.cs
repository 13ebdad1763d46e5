using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using Waverless.Generators.Imports;
using Waverless.Generators.Reading;
using Waverless.Generators.Reading.Entities;
using Waverless.Generators.Writing;

namespace Waverless.Generators.HotReload;

/// <summary>
/// Writes a hash of everything that a node reads only once into an enum. Hot reload cannot change the value
/// of an enum member, so such an edit restarts the host.
/// </summary>
/// <remarks>
/// Hot reload compares two design-time compilations, and never reads the values in the built assembly. A real
/// build therefore declares the same enum without analyzing the program.
/// </remarks>
[Generator(LanguageNames.CSharp)]
internal sealed class RestartGenerator : IIncrementalGenerator
{
    // Unlike a syntax provider, this cache searches no file during a real build.
    private static readonly ConditionalWeakTable<SyntaxTree, SyntaxNode[]> Roots = new();

    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        // Each test starts a new node, so its code can change without a restart.
        var isTest = context.AnalyzerConfigOptionsProvider.Select(
            static (options, _) => TrimmingGenerator.IsSet(options, "IsTestProject")
        );
        var isDesignTime = context
            .AdditionalTextsProvider.Where(IsWatchFile)
            .Collect()
            .Select(static (files, _) => !files.IsEmpty);
        // Hot reload cannot edit optimized code.
        var project = Project.Of(context);
        var code = project
            .Select(static (one, _) => one.Compilation)
            .Combine(isTest.Combine(isDesignTime))
            .Select(
                static (input, ct) =>
                    input
                        is (
                            { Options.OptimizationLevel: OptimizationLevel.Debug },

                            (false, var isAnalyzed)
                        )
                        ? isAnalyzed
                            ? HashProgram(input.Left, ct)
                            : ""
                        : null
            );
        // The code of an entity also depends on the bodies of its indexed properties.
        var entities = project.SelectMany(
            static (one, ct) =>
                one.Find<TypeDeclarationSyntax>(Names.Entity, ct)
                    .Select(found =>
                        EntityReader.Read(found).Entity is { } entity
                            ? EntityWriter.Write(entity)
                            : ""
                    )
        );
        var apps = context
            .AdditionalTextsProvider.Combine(context.AnalyzerConfigOptionsProvider)
            .Select(
                static (input, ct) => DescribeAppFile(input.Left, input.Right.GlobalOptions, ct)
            )
            .Where(static file => file.Length > 0);
        context.RegisterSourceOutput(
            code.Combine(entities.Collect().Combine(apps.Collect())),
            static (output, all) =>
            {
                if (all is ({ } hash, var (entities, apps)))
                {
                    output.AddSource("Waverless.Restart.g.cs", Write([hash, .. entities], apps));
                }
            }
        );
    }

    /// <summary>Returns whether this is the file that only design-time builds list.</summary>
    private static bool IsWatchFile(AdditionalText file) =>
        Path.GetFileName(file.Path) == "Waverless.Watch.txt";

    private static string HashProgram(Compilation compilation, CancellationToken ct)
    {
        // During hot reload, referenced projects are compilations. They may lack this generator.
        Compilation[] projects =
        [
            compilation,
            .. compilation
                .References.OfType<CompilationReference>()
                .Select(project => project.Compilation),
        ];
        var registrations = compilation.SyntaxTrees.SelectMany(tree =>
            Roots.GetValue(
                tree,
                _ => [.. tree.GetRoot(ct).DescendantNodes().Where(StartupCode.IsRoot)]
            )
        );
        return HashUnordered([
            .. projects.SelectMany(Declarations.In),
            .. new StartupCode(new ProgramCode(projects, ct), ct).Describe(registrations),
        ]);
    }

    private static string DescribeAppFile(
        AdditionalText file,
        AnalyzerConfigOptions options,
        CancellationToken ct
    ) =>
        (
            IsWatchFile(file)
            || (
                options.TryGetValue("build_property._WaverlessAppsPath", out var folder)
                && folder.Length > 0
                && file.Path.StartsWith(folder, StringComparison.Ordinal)
            )
        ) && file.GetText(ct) is { } text
            ? $"{file.Path} {Convert.ToBase64String([.. text.GetChecksum()])}"
            : "";

    private static string HashUnordered(IEnumerable<string> items) =>
        Names.Hash(items.OrderBy(item => item, StringComparer.Ordinal));

    private static string Write(IEnumerable<string> declarations, IEnumerable<string> apps) =>
        new CodeText()
            .Line("// <auto-generated/>")
            .Open("namespace Waverless.HotReload")
            .Line(
                "// The node reads declarations and apps at its start. Restart the host to apply the edit."
            )
            .Open("internal enum RestartRequired : ulong")
            .Line($"Declarations = 0x{HashUnordered(declarations)},")
            .Line($"Apps = 0x{HashUnordered(apps)},")
            .Close()
            .Close()
            .ToString();
}
