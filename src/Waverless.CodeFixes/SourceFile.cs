using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;

namespace Waverless.CodeFixes;

/// <summary>A file before a fix.</summary>
/// <remarks>Fixes edit text, so the user's layout stays. Nested insertions can be combined.</remarks>
internal sealed class SourceFile(SemanticModel model, CancellationToken ct)
{
    private const string Namespace = "Waverless.Workflows";

    private readonly CompilationUnitSyntax _root = (CompilationUnitSyntax)
        model.SyntaxTree.GetRoot(ct);
    private readonly INamedTypeSymbol? _context = model.Compilation.GetTypeByMetadataName(
        $"{Namespace}.WorkflowContext"
    );
    private readonly Dictionary<TextSpan, int> _problems = [];

    public SemanticModel Model => model;

    public SourceText Text { get; } = model.SyntaxTree.GetText(ct);

    public string NewLine =>
        Text.Lines[0].EndIncludingLineBreak - Text.Lines[0].End == 2 ? "\r\n" : "\n";

    public static async Task<SourceFile> ReadAsync(Document document, CancellationToken ct) =>
        new((await document.GetSemanticModelAsync(ct).ConfigureAwait(false))!, ct);

    public static TextChange Insert(int position, string text) =>
        new(new TextSpan(position, 0), text);

    public SyntaxNode NodeAt(Location location) =>
        _root.FindNode(location.SourceSpan, getInnermostNodeForTie: true);

    public SourceText With(IEnumerable<TextChange> edits) =>
        Text.WithChanges(edits.OrderBy(one => one.Span.Start));

    public string IndentOf(SyntaxNode node) =>
        string.Concat(
            Text.Lines.GetLineFromPosition(node.SpanStart).ToString().TakeWhile(char.IsWhiteSpace)
        );

    /// <summary>Returns an expression for the workflow's context before a node. Null if none.</summary>
    public string? ContextAt(SyntaxNode node)
    {
        var visible = model.LookupSymbols(node.SpanStart);
        var used =
            from part in node.DescendantNodes()
            where part is IdentifierNameSyntax or MemberAccessExpressionSyntax
            where IsContext(model.GetSymbolInfo(part, ct).Symbol)
            where visible.Any(one => one.Name == part.GetFirstToken().ValueText)
            select part.Parent is ConditionalAccessExpressionSyntax ? $"{part}?" : $"{part}";
        return used.Concat(visible.Where(IsContext).Select(one => one.Name)).FirstOrDefault();
    }

    /// <summary>Returns the using directive for <c>Cleanup</c>, if a node lacks that directive.</summary>
    public IEnumerable<TextChange> ImportFor(SyntaxNode node) =>
        model
            .LookupSymbols(
                node.SpanStart,
                _context,
                "Cleanup",
                includeReducedExtensionMethods: true
            )
            .Any(IsFromWaverless)
            ? []
        : _root.Usings.LastOrDefault() is { } last
            ? [Insert(last.FullSpan.End, $"using {Namespace};{NewLine}")]
        : [Insert(_root.FullSpan.Start + HeaderLength(), $"using {Namespace};{NewLine}{NewLine}")];

    /// <summary>Returns whether edits in a member call Waverless, and add no error or warning.</summary>
    public bool Compiles(SyntaxNode place, IEnumerable<TextChange> edits)
    {
        var span = (
            place.FirstAncestorOrSelf<BaseMethodDeclarationSyntax>() ?? (SyntaxNode)_root
        ).Span;
        if (!_problems.TryGetValue(span, out var before))
        {
            _problems[span] = before = CountProblems(model, span);
        }

        var tree = model.SyntaxTree.WithChangedText(With(ImportFor(place).Concat(edits)));
        var changed = model
            .Compilation.ReplaceSyntaxTree(model.SyntaxTree, tree)
            .GetSemanticModel(tree);
        return CountProblems(changed, new(span.Start, span.Length + tree.Length - Text.Length))
            <= before;
    }

    // A project can have its own extension method with the same name.
    private int CountProblems(SemanticModel code, TextSpan span) =>
        code.GetDiagnostics(span, ct).Count(one => one.Severity >= DiagnosticSeverity.Warning)
        + code.SyntaxTree.GetRoot(ct)
            .DescendantTokens(span)
            .Count(one =>
                one.Text is "Cleanup" or "Compensable"
                && !IsFromWaverless(code.GetSymbolInfo(one.Parent!, ct).Symbol)
            );

    private int HeaderLength() =>
        _root
            .GetLeadingTrivia()
            .TakeWhile(one => one.GetStructure() is not DocumentationCommentTriviaSyntax)
            .Sum(one => one.FullSpan.Length);

    private bool IsFromWaverless(ISymbol? method) =>
        method?.ContainingAssembly?.Name == _context?.ContainingAssembly.Name;

    private bool IsContext(ISymbol? symbol) =>
        SymbolEqualityComparer.Default.Equals(
            _context,
            symbol switch
            {
                ILocalSymbol local => local.Type,
                IParameterSymbol parameter => parameter.Type,
                IFieldSymbol field => field.Type,
                IPropertySymbol property => property.Type,
                _ => null,
            }
        );
}
