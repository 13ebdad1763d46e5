using System.Collections.Immutable;
using System.Composition;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;
using Waverless.Generators.Workflows;
using static Waverless.CodeFixes.SourceFile;

namespace Waverless.CodeFixes;

/// <summary>Moves a compensation to the step whose result the compensation uses.</summary>
[ExportCodeFixProvider(LanguageNames.CSharp, Name = nameof(CompensationFixProvider))]
[Shared]
public sealed class CompensationFixProvider : CodeFixProvider
{
    private const string Title = "Declare with the earlier step in 'Compensable'";

    /// <inheritdoc/>
    public override ImmutableArray<string> FixableDiagnosticIds { get; } =
        ImmutableArray.Create(CleanupFindings.LateCompensation);

    /// <summary>Returns null, because the user must confirm which step each compensation undoes.</summary>
    public override FixAllProvider? GetFixAllProvider() => null;

    /// <inheritdoc/>
    public override async Task RegisterCodeFixesAsync(CodeFixContext context)
    {
        var file = await ReadAsync(context.Document, context.CancellationToken)
            .ConfigureAwait(false);
        foreach (var finding in context.Diagnostics.Where(one => one.AdditionalLocations.Count > 0))
        {
            var step = file.NodeAt(finding.AdditionalLocations[0]);
            if (
                Move(file, step, file.NodeAt(finding.Location)) is { } edits
                && file.Compiles(step, edits)
            )
            {
                var text = file.With(file.ImportFor(step).Concat(edits));
                context.RegisterCodeFix(
                    CodeAction.Create(
                        Title,
                        _ => Task.FromResult(context.Document.WithText(text)),
                        Title
                    ),
                    finding
                );
            }
        }
    }

    /// <summary>Returns the edits. Null if the move could change the meaning of the compensation.</summary>
    private static TextChange[]? Move(SourceFile file, SyntaxNode step, SyntaxNode onFailure)
    {
        if (
            step.Parent
                is not AwaitExpressionSyntax
                {
                    Parent.Parent: VariableDeclaratorSyntax result
                } value
            || result.Parent
                is not VariableDeclarationSyntax
                {
                    Variables.Count: 1,
                    Parent: LocalDeclarationStatementSyntax
                    {
                        UsingKeyword.RawKind: 0,
                        Parent: BlockSyntax block
                    } first
                }
            || onFailure
                is not InvocationExpressionSyntax
                {
                    Expression: MemberAccessExpressionSyntax { Expression: var flow },
                    ArgumentList.Arguments: var arguments,
                    Parent: StatementSyntax last
                }
            || arguments[0].Expression is not ParenthesizedLambdaExpressionSyntax undo
            || last.Parent != block
            || !file.Model.GetConversion(value).IsIdentity
        )
        {
            return null;
        }

        // The moved compensation also runs if the code in between fails or leaves the block.
        var next = block.Statements[block.Statements.IndexOf(first) + 1];
        var between = TextSpan.FromBounds(first.Span.End, last.Span.End);
        var inputs = file.Model.AnalyzeDataFlow(undo)!.DataFlowsIn;
        var rest = file.Model.AnalyzeDataFlow(next, block.Statements.Last())!;
        var variable = file.Model.GetDeclaredSymbol(result)!;
        if (
            !file.Model.AnalyzeControlFlow(next, last)!.ExitPoints.IsEmpty
            || block
                .DescendantTokens(between)
                .Any(one => one.IsKind(SyntaxKind.ThrowKeyword) && one.SpanStart < last.SpanStart)
            || block.DescendantTrivia(between).Any(one => one.IsDirective)
            || file.Model.AnalyzeDataFlow(next, last)!.WrittenInside.Any(inputs.Contains)
            || rest.WrittenInside.Contains(variable)
        )
        {
            return null;
        }

        var lambda = $"{undo}"
            .Remove(undo.ParameterList.SpanStart - undo.SpanStart, undo.ParameterList.Span.Length)
            .Insert(undo.ParameterList.SpanStart - undo.SpanStart, result.Identifier.Text);
        var line = file.Text.Lines.GetLineFromPosition(last.SpanStart);
        var lines = TextSpan.FromBounds(
            line.Start,
            file.Text.Lines.GetLineFromPosition(last.Span.End).EndIncludingLineBreak
        );
        return
        [
            Insert(step.SpanStart, $"{flow}.Compensable(() => "),
            Insert(step.Span.End, $", {lambda})"),
            new(file.Text.ToString(lines).Trim() == $"{last}" ? lines : last.Span, ""),
        ];
    }
}
