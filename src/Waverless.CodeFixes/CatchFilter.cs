using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;
using static Waverless.CodeFixes.SourceFile;

namespace Waverless.CodeFixes;

/// <summary>Adds a filter that lets a workflow's cancellation pass a handler.</summary>
internal static class CatchFilter
{
    /// <summary>For a handler that also catches failures.</summary>
    public static IEnumerable<TextChange> ByType(SourceFile file, CatchClauseSyntax clause)
    {
        var edits = new List<TextChange>();
        var name = clause.Declaration?.Identifier.Text;
        if (string.IsNullOrEmpty(name))
        {
            name = UnusedName(file, clause);
            edits.Add(
                clause.Declaration is { } declaration
                    ? Insert(declaration.Type.Span.End, $" {name}")
                    : Insert(clause.CatchKeyword.Span.End, $" ({NameOf(typeof(Exception))} {name})")
            );
        }

        return edits.Concat(
            Add(clause, $"{name} is not {NameOf(typeof(OperationCanceledException))}")
        );

        string NameOf(Type type) =>
            file.Model.Compilation.GetTypeByMetadataName(type.FullName)
                ?.ToMinimalDisplayString(file.Model, clause.SpanStart)
            ?? type.FullName;
    }

    /// <summary>For a handler that catches the cancellations of the code's own tokens.</summary>
    public static IEnumerable<TextChange> ByToken(SourceFile file, CatchClauseSyntax clause) =>
        file.ContextAt(clause) is { } flow
            ? Add(clause, $"!{flow.Replace('?', '!')}.CancellationToken.IsCancellationRequested")
            : [];

    private static IEnumerable<TextChange> Add(CatchClauseSyntax clause, string condition)
    {
        if (clause.Filter?.FilterExpression is not { } filter)
        {
            var end = clause.Declaration?.Span.End ?? clause.CatchKeyword.Span.End;
            return [Insert(end, $" when ({condition})")];
        }

        return
            filter is ConditionalExpressionSyntax or AssignmentExpressionSyntax
            || filter.Kind() is SyntaxKind.LogicalOrExpression or SyntaxKind.CoalesceExpression
            ? [Insert(filter.SpanStart, "("), Insert(filter.Span.End, $") && {condition}")]
            : [Insert(filter.Span.End, $" && {condition}")];
    }

    // Nested handlers can be fixed together, so each depth gets another name.
    private static string UnusedName(SourceFile file, CatchClauseSyntax clause)
    {
        var handlers = clause.AncestorsAndSelf().OfType<CatchClauseSyntax>().Reverse().ToList();
        return Enumerable
            .Range(1, int.MaxValue)
            .Select(number => number == 1 ? "e" : $"e{number}")
            .Where(name =>
                file.Model.LookupSymbols(handlers[0].SpanStart, name: name).IsEmpty
                && handlers[0].DescendantTokens().All(token => token.ValueText != name)
            )
            .ElementAt(handlers.Count - 1);
    }
}
