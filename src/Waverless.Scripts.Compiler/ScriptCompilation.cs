using Microsoft.CodeAnalysis.Emit;

namespace Waverless.Scripts.Compiler;

/// <summary>Compiles source or checks a library. Runs none of the script's code.</summary>
internal static class ScriptCompilation
{
    public static CompilerResult Run(CompilerRequest request)
    {
        var hasSource = request.Files.Exists(file => file.IsSource);
        var report = new Report(
            hasSource ? CompilerRequest.EntrySource : CompilerRequest.EntryLibrary
        );
        var libraries = Library.ReadAll(request.Files, report);
        if (report.HasErrors)
        {
            return report.ToResult([], []);
        }

        var compilation = libraries is []
            ? Framework.Empty
            : Framework.Empty.AddReferences(libraries.Select(library => library.Reference));
        var assemblies = libraries.ConvertAll(library => library.Assembly);
        while (
            assemblies.Exists(one =>
                one.Name.Equals(compilation.AssemblyName, StringComparison.OrdinalIgnoreCase)
            )
        )
        {
            compilation = compilation.WithAssemblyName(compilation.AssemblyName + "_");
        }

        var functions = hasSource
            ? Compile(request, compilation, assemblies, report)
            : libraries[0].FindFunctions(compilation, report);
        return report.ToResult(assemblies, functions);
    }

    private static List<CompiledFunction> Compile(
        CompilerRequest request,
        CSharpCompilation compilation,
        List<ScriptAssembly> assemblies,
        Report report
    )
    {
        var trees = request
            .Files.Where(file => file.IsSource)
            .Select(file => Sources.Parse(file, report))
            .OfType<SyntaxTree>()
            .ToList();
        var nodes = report.HasErrors
            ? []
            : trees.SelectMany(tree => tree.GetRoot().DescendantNodes()).ToList();
        Sources.CheckDepth(nodes, report);
        if (report.HasErrors)
        {
            return [];
        }

        compilation = compilation.AddSyntaxTrees([
            .. trees,
            Sources.Usings,
            .. UsedGrants.Select(request.Grants, nodes),
        ]);
        compilation = GeneratedRegexes.Implement(compilation, nodes, report);
        UnsupportedCode.CheckDeclarations(compilation.Assembly, report);
        if (report.HasErrors)
        {
            return [];
        }

        using MemoryStream image = new(),
            symbols = new();
        var options = new EmitOptions(debugInformationFormat: DebugInformationFormat.PortablePdb);
        var emitted = compilation.Emit(image, symbols, options: options);
        report.Add(emitted.Diagnostics);
        if (!emitted.Success)
        {
            return [];
        }

        assemblies.Insert(0, new(compilation.AssemblyName!, image.ToArray(), symbols.ToArray()));
        using var module = ModuleMetadata.CreateFromImage(assemblies[0].Image);
        var metadata = module.GetMetadataReader();
        UnsupportedCode.CheckCalls(compilation, metadata, nodes, report);
        return Functions.Find(compilation.Assembly, metadata.TokenOf, report);
    }
}
