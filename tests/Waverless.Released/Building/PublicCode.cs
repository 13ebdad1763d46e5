using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Released.Building;

/// <summary>Removes the members that have compiler errors from a project, until it compiles.</summary>
internal static class PublicCode
{
    private const string UnnecessaryUsing = "CS8019";

    /// <summary>Rewrites the source files in a list that Programs.targets has written.</summary>
    public static void Select(string list)
    {
        var inputs = File.ReadLines(list)
            .Distinct()
            .Select(line => line.Split(' ', 2))
            .ToLookup(parts => parts[0], parts => parts[1]);
        Compilation project = CSharpCompilation.Create(
            "Released",
            inputs["source"].Select(file => Parse(File.ReadAllText(file), file)),
            inputs["reference"].Select(file => MetadataReference.CreateFromFile(file)),
            new CSharpCompilationOptions(OutputKind.DynamicallyLinkedLibrary, allowUnsafe: true)
        );
        GeneratorDriver generators = CSharpGeneratorDriver.Create(
            inputs["generator"]
                .SelectMany(file =>
                    new AnalyzerFileReference(file, new Loader()).GetGenerators(
                        LanguageNames.CSharp
                    )
                )
        );

        // Binding takes most of the time, so only files that contain a removed name are bound again.
        var pending = inputs["source"].ToHashSet();
        var changed = new HashSet<string>();
        var diagnostics = new Dictionary<string, IEnumerable<Diagnostic>>();
        while (pending.Count > 0)
        {
            generators = generators.RunGeneratorsAndUpdateCompilation(
                project,
                out var whole,
                out _
            );
            var broken = Broken(project, whole.GetDeclarationDiagnostics());
            if (broken.Count == 0)
            {
                var trees = project.SyntaxTrees.Where(tree => pending.Remove(tree.FilePath));
                broken = Broken(
                    project,
                    trees.SelectMany(tree =>
                        diagnostics[tree.FilePath] = whole.GetSemanticModel(tree).GetDiagnostics()
                    )
                );
            }

            foreach (var nodes in broken.GroupBy(node => node.SyntaxTree))
            {
                project = project.ReplaceSyntaxTree(nodes.Key, Remove(nodes.Key, nodes));
                pending.Add(nodes.Key.FilePath);
                changed.Add(nodes.Key.FilePath);
            }

            var names = broken.SelectMany(Names).ToHashSet();
            pending.UnionWith(
                from tree in project.SyntaxTrees
                where tree.GetRoot().DescendantTokens().Any(token => names.Contains(token.Text))
                select tree.FilePath
            );
        }

        // The removed code can leave directives for internal namespaces that no longer exist.
        foreach (var tree in project.SyntaxTrees.Where(tree => changed.Contains(tree.FilePath)))
        {
            var unused = diagnostics[tree.FilePath]
                .Where(diagnostic => diagnostic.Id == UnnecessaryUsing);
            Remove(
                tree,
                unused.Select(diagnostic => tree.GetRoot().FindNode(diagnostic.Location.SourceSpan))
            );
        }
    }

    private static SyntaxTree Parse(string text, string file) =>
        CSharpSyntaxTree.ParseText(text, path: file);

    private static HashSet<SyntaxNode> Broken(
        Compilation project,
        IEnumerable<Diagnostic> diagnostics
    ) =>
        [
            .. from error in diagnostics
            let tree = error.Location.SourceTree
            where error.Severity == DiagnosticSeverity.Error && project.ContainsSyntaxTree(tree)
            select tree!
                .GetRoot()
                .FindNode(error.Location.SourceSpan)
                .AncestorsAndSelf()
                .First(IsRemovable),
        ];

    // Without a constructor or an override, a type could still compile but would behave differently.
    private static bool IsRemovable(SyntaxNode node) =>
        node switch
        {
            ConstructorDeclarationSyntax or EnumMemberDeclarationSyntax => false,
            IndexerDeclarationSyntax
            or OperatorDeclarationSyntax
            or ConversionOperatorDeclarationSyntax => false,
            MemberDeclarationSyntax member => !member.Modifiers.Any(SyntaxKind.OverrideKeyword),
            _ => node
                is UsingDirectiveSyntax
                    or AttributeListSyntax { Parent: CompilationUnitSyntax },
        };

    private static IEnumerable<string> Names(SyntaxNode removed) =>
        from token in removed.DescendantTokens(node =>
            node is not (BlockSyntax or ExpressionSyntax)
        )
        where token.IsKind(SyntaxKind.IdentifierToken)
        where token.Parent is MemberDeclarationSyntax or VariableDeclaratorSyntax
        select token.Text;

    // Keeps the line breaks, so that stack traces have the line numbers of the released commit.
    private static SyntaxTree Remove(SyntaxTree tree, IEnumerable<SyntaxNode> nodes)
    {
        var characters = tree.ToString().ToCharArray();
        foreach (
            var index in nodes.SelectMany(node =>
                Enumerable.Range(node.SpanStart, node.Span.Length)
            )
        )
        {
            characters[index] = characters[index] == '\n' ? '\n' : ' ';
        }

        var text = new string(characters);
        File.WriteAllText(tree.FilePath, text);
        return Parse(text, tree.FilePath);
    }

    private sealed class Loader : IAnalyzerAssemblyLoader
    {
        public void AddDependencyLocation(string fullPath) { }

        public Assembly LoadFromPath(string fullPath) => Assembly.LoadFrom(fullPath);
    }
}
