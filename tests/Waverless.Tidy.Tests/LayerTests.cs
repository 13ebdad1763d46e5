using System.Text.RegularExpressions;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Waverless.Tidy;

/// <summary>
/// The folders of Waverless.Core use each other in one direction. docs/internals/architecture.md lists
/// their order, lowest first.
/// </summary>
public sealed partial class LayerTests
{
    private const string Core = "src/Waverless.Core/";

    private static readonly string[] Sections = Repository
        .Text("docs/internals/architecture.md")
        .Split("\n## ");

    private static readonly string[] AboveKernel = [.. FoldersIn("Above the kernel")];

    private static readonly string[] Layers =
    [
        .. FoldersIn("The kernel").Select(folder => "Kernel/" + folder),
        .. AboveKernel,
    ];

    [Fact]
    public void Every_folder_of_Core_has_a_layer() =>
        Assert.Equal(Repository.CSharp(Core).Select(FolderOf).Distinct().Order(), Layers.Order());

    [Fact]
    public void The_compiler_checks_the_order_of_the_architecture_page()
    {
        var project = XDocument.Parse(
            Repository.Text("tests/Waverless.Kernel/Waverless.Kernel.csproj")
        );
        var order = project.Descendants("Order").Single().Value;

        // The build of Core itself checks the last folder.
        Assert.Equal(AboveKernel[..^1], order.Split(';', StringSplitOptions.TrimEntries));
    }

    [Fact]
    public void A_feature_has_the_same_folder_in_every_project() =>
        Assert.Empty(
            from file in Repository.CSharp("src", "tests")
            let folders = file.Split('/')[2..^1]
            where folders is ["Features", ..]
            where !Layers.Contains(string.Join('/', folders.Take(2)))
            select file
        );

    [Fact]
    public void Types_use_only_lower_folders() =>
        Assert.Equal(
            "",
            string.Join(
                '\n',
                UpwardUses(Repository.CSharp(Core).Select(file => (file, Repository.Text(file))))
            )
        );

    [Fact]
    public void Upward_uses_are_found_within_one_namespace() =>
        Assert.Equal(
            ["Low uses High", "Low uses Twice"],
            UpwardUses([
                (
                    Core + "Features/Jobs/Low.cs",
                    "class Low { int Other => High.Max + this.Twice + Other; }"
                ),
                (
                    Core + "Features/Timers/High.cs",
                    "static class High { public const int Max = 1; }"
                ),
                (
                    Core + "DotNet/Other.cs",
                    "static class Other { extension(Low l) { public int Twice => 2; } }"
                ),
            ])
        );

    [Fact]
    public void Only_the_composition_uses_the_inference_of_clean_up()
    {
        const string Inference = Core + "Features/Workflows/EarlierRuns/";

        // Each entry to the inference takes a type of the workflows.
        var files = Repository
            .CSharp("src/")
            .Select(file => (Path: file, Text: Repository.Text(file)))
            .Where(file =>
                $"{file.Path} {file.Text}".Contains("Workflow", StringComparison.Ordinal)
            );

        Assert.Equal(
            ["NodeExecution uses InferredRuns"],
            UpwardUses(files, path => path.StartsWith(Inference, StringComparison.Ordinal) ? 1 : 0)
        );
    }

    private static List<string> UpwardUses(IEnumerable<(string Path, string Text)> files) =>
        UpwardUses(files, path => Array.IndexOf(Layers, FolderOf(path)));

    private static List<string> UpwardUses(
        IEnumerable<(string Path, string Text)> files,
        Func<string, int> layerOfPath
    )
    {
        var layerOf = files.ToDictionary(
            file => CSharpSyntaxTree.ParseText(file.Text, path: file.Path),
            file => layerOfPath(file.Path)
        );
        var runtime = MetadataReference.CreateFromFile(typeof(object).Assembly.Location);
        var compilation = CSharpCompilation.Create("Core", layerOf.Keys, [runtime]);

        // Binding is slow, so only the names that a higher layer declares are bound.
        var declared = (
            from tree in layerOf.Keys
            from node in tree.GetRoot().DescendantNodes(parent => parent is not BlockSyntax)
            select (Name: DeclaredName(node), Layer: layerOf[tree])
        ).ToLookup(item => item.Name, item => item.Layer);
        var uses =
            from tree in layerOf.Keys
            let model = compilation.GetSemanticModel(tree)
            from name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
            where declared[name.Identifier.Text].Any(layer => layer > layerOf[tree])
            let found = model.GetSymbolInfo(name)
            let symbol = found.Symbol ?? (found.CandidateSymbols is [var only] ? only : null)
            where symbol is { Locations.Length: > 0 } and not INamespaceSymbol
            where
                symbol.Locations.All(at => at.IsInSource && layerOf[at.SourceTree] > layerOf[tree])
            select $"{Path.GetFileNameWithoutExtension(tree.FilePath)} uses {symbol.Name}";
        return [.. uses.Distinct().Order()];
    }

    /// <summary>Returns the name of a type or extension member. Null for other nodes.</summary>
    private static string? DeclaredName(SyntaxNode node) =>
        node switch
        {
            BaseTypeDeclarationSyntax type => type.Identifier.Text,
            DelegateDeclarationSyntax type => type.Identifier.Text,
            PropertyDeclarationSyntax { Parent: ExtensionBlockDeclarationSyntax } property =>
                property.Identifier.Text,
            MethodDeclarationSyntax method
                when method.Parent is ExtensionBlockDeclarationSyntax
                    || method.ParameterList.Parameters.Any(p =>
                        p.Modifiers.Any(SyntaxKind.ThisKeyword)
                    ) => method.Identifier.Text,
            _ => null,
        };

    private static string FolderOf(string file) =>
        file[Core.Length..].Split('/') switch
        {
            ["Kernel" or "Features", _, _, ..] parts => $"{parts[0]}/{parts[1]}",
            var parts => parts[0],
        };

    private static IEnumerable<string> FoldersIn(string heading)
    {
        var section = Sections.Single(text => text.StartsWith(heading, StringComparison.Ordinal));
        return Row().Matches(section).Select(row => row.Groups[1].Value);
    }

    [GeneratedRegex(@"^\| `([\w/]+)` \|", RegexOptions.Multiline)]
    private static partial Regex Row();
}
