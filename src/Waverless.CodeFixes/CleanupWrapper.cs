using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Text;
using static Waverless.CodeFixes.SourceFile;

namespace Waverless.CodeFixes;

/// <summary>Wraps the work in a block, handler or disposal in calls of <c>Cleanup</c>.</summary>
/// <remarks>
/// Each form returns null if a lambda would change the meaning of the code. The compiler then checks the
/// form, for example for variables that a lambda cannot capture or assign.
/// </remarks>
internal sealed class CleanupWrapper(SourceFile file, SyntaxNode region)
{
    private readonly SyntaxList<StatementSyntax> _statements = region switch
    {
        BlockSyntax block => block.Statements,
        CatchClauseSyntax clause => clause.Block.Statements,
        MethodDeclarationSyntax { Body: { } body } => body.Statements,
        _ => default,
    };

    /// <summary>Returns the edits for calls in source order. Omits calls that no form can wrap.</summary>
    public List<TextChange> Wrap(List<SyntaxNode> work)
    {
        var ranges = RangesAround(work);

        // A handler goes into the lambda with its work, because an exception that leaves can hold the run.
        var isHandled = work[0]
            .Ancestors()
            .TakeWhile(region.Contains)
            .Any(one => one is TryStatementSyntax);
        if ((work.Count > 1 || isHandled) && FirstThatCompiles(ranges.Take(1)) is { } together)
        {
            return together;
        }

        var (edits, end, isComplete) = (new List<TextChange>(), 0, true);
        foreach (var call in work.Where(one => one.Span.End > end))
        {
            var forms = call.AncestorsAndSelf()
                .TakeWhile(one => region.Contains(one) && one.SpanStart >= end)
                .Select(one =>
                    one switch
                    {
                        ExpressionSyntax value => WrapExpression(value, isWork: one == call),
                        StatementSyntax statement and not BlockSyntax => WrapStatements([
                            statement,
                        ]),
                        _ => null,
                    }
                );
            if (FirstThatCompiles(forms) is { } single)
            {
                edits.AddRange(single);
                end = single.Max(one => one.Span.End);
            }
            else
            {
                isComplete = false;
            }
        }

        return isComplete ? edits : FirstThatCompiles(ranges.Append(WrapMethodOfStruct())) ?? edits;

        List<TextChange>? FirstThatCompiles(IEnumerable<List<TextChange>?> forms) =>
            forms.FirstOrDefault(form => form is not null && file.Compiles(work[0], form));
    }

    /// <summary>Wraps the statements with the work, and then more and more of the following ones.</summary>
    private IEnumerable<List<TextChange>?> RangesAround(List<SyntaxNode> work)
    {
        var first = _statements.IndexOf(one => work.Exists(one.Contains));
        var last = _statements.LastIndexOf(one => work.Exists(one.Contains));
        for (; first >= 0 && last < _statements.Count; last++)
        {
            yield return WrapStatements([.. _statements.Take(last + 1).Skip(first)]);
        }
    }

    private List<TextChange>? WrapExpression(ExpressionSyntax value, bool isWork)
    {
        if (
            file.ContextAt(value) is not { } flow
            || file.Model.GetTypeInfo(value).Type is not { } type
        )
        {
            return null;
        }

        var (plain, awaiting) = ($"{flow}.Cleanup(() => ", $"{flow}.Cleanup(async () => await ");
        var hasAwait = HasAwait(value);
        return type.Name switch
        {
            nameof(Task) when value is InvocationExpressionSyntax => Around(
                hasAwait ? awaiting : plain,
                ")"
            ),
            _ when value.Parent is AwaitExpressionSyntax => Around(awaiting, ")"),
            nameof(ValueTask) => Around($"new {NameOf(type)}({awaiting}", "))"),
            _ when !isWork && type.SpecialType != SpecialType.System_Void => null,
            _ when value.Parent is ExpressionStatementSyntax
                    || type.SpecialType == SpecialType.System_Void => Around(
                hasAwait ? $"await {flow}.Cleanup(async () => " : plain,
                ")"
            ),

            // A sequence can begin its work later, when the code enumerates it.
            _ when type.TypeKind == TypeKind.Interface => null,
            _ when value.Parent
                    is EqualsValueClauseSyntax
                        or AssignmentExpressionSyntax
                        or ArgumentSyntax
                        or ReturnStatementSyntax => AsTask("", ""),
            _ => AsTask("(", ")"),
        };

        List<TextChange> AsTask(string open, string close)
        {
            var task = file.Model.Compilation.GetTypeByMetadataName(typeof(Task).FullName)!;
            return hasAwait
                ? Around($"{open}await {flow}.Cleanup(async () => ", $"){close}")
                : Around($"{open}await {plain}{NameOf(task)}.FromResult(", $")){close}");
        }

        List<TextChange> Around(string before, string after) =>
            [Insert(value.SpanStart, before), Insert(value.Span.End, after)];

        string NameOf(ITypeSymbol symbol) =>
            symbol.ToMinimalDisplayString(file.Model, value.SpanStart);
    }

    private List<TextChange>? WrapStatements(List<StatementSyntax> statements)
    {
        var (first, last) = (statements[0], statements[statements.Count - 1]);
        if (file.ContextAt(first) is not { } flow || !CanMove(statements, first, last))
        {
            return null;
        }

        var indent = file.IndentOf(first);
        var (line, level) = (file.NewLine + indent, indent.Contains('\t') ? "\t" : "    ");
        var call = statements.Exists(HasAwait)
            ? $"await {flow}.Cleanup(async () =>"
            : $"{flow}.Cleanup(() =>";
        var comment = last.GetTrailingTrivia()
            .LastOrDefault(one => one.IsKind(SyntaxKind.SingleLineCommentTrivia));
        var indents =
            from text in file.Text.Lines
            where text.Start > first.SpanStart && text.Start < last.Span.End && !text.Span.IsEmpty
            where !IsInString(text.Start)
            select Insert(text.Start, level);
        return
        [
            Insert(first.SpanStart, $"{call}{line}{{{line}{level}"),
            .. indents,
            Insert(Math.Max(last.Span.End, comment.Span.End), $"{line}}});"),
        ];
    }

    private bool IsInString(int position) =>
        region
            .FindToken(position)
            .Parent!.AncestorsAndSelf()
            .Any(one =>
                one is LiteralExpressionSyntax or InterpolatedStringExpressionSyntax
                && one.SpanStart < position
            );

    // An exception that leaves a clean-up can hold the run, so 'throw' stays outside.
    private bool CanMove(
        List<StatementSyntax> statements,
        StatementSyntax first,
        StatementSyntax last
    ) =>
        !statements.Exists(one =>
            one.ContainsDirectives
            || one
                is LocalFunctionStatementSyntax
                    or LocalDeclarationStatementSyntax { UsingKeyword.RawKind: not 0 }
            || OwnTokens(one).Any(token => token.IsKind(SyntaxKind.ThrowKeyword))
        )
        && file.Model.AnalyzeControlFlow(first, last)
            is { Succeeded: true, ExitPoints.IsEmpty: true }
        && file.Model.AnalyzeDataFlow(first, last) is { Succeeded: true } data
        && !data.VariablesDeclared.Any(one =>
            data.ReadOutside.Contains(one) || data.WrittenOutside.Contains(one)
        );

    /// <summary>Moves the body to a new method, because a lambda cannot capture a struct's members.</summary>
    private List<TextChange>? WrapMethodOfStruct()
    {
        if (
            region is not MethodDeclarationSyntax method
            || file.Model.GetDeclaredSymbol(method)
                is not { ContainingType.IsValueType: true } symbol
            || file.ContextAt((SyntaxNode?)method.Body ?? method.ExpressionBody!.Expression)
                is not { } flow
        )
        {
            return null;
        }

        var name = symbol.ReturnsVoid ? "DisposeInCleanup" : "DisposeInCleanupAsync";
        var task = $"{flow}.Cleanup(async () => await self.{name}())";
        string[] copyBack =
            symbol.IsReadOnly || symbol.ContainingType.IsReadOnly ? [] : ["this = self;"];
        string[] body =
            symbol.ReturnsVoid ? [$"{flow}.Cleanup(() => self.{name}());", .. copyBack]
            : symbol.IsAsync ? [$"await {task};"]
            : [$"var task = {task};", .. copyBack, "return new(task);"];
        var line = file.NewLine + file.IndentOf(method);
        return
        [
            Insert(
                method.ParameterList.Span.End,
                $"{line}{{{string.Concat(body.Prepend("var self = this;").Select(one => $"{line}    {one}"))}"
                    + $"{line}}}{file.NewLine}{line}"
                    + $"private {(symbol.IsAsync ? "async " : "")}{method.ReturnType} {name}()"
            ),
        ];
    }

    private static bool HasAwait(SyntaxNode code) =>
        OwnTokens(code).Any(one => one.IsKind(SyntaxKind.AwaitKeyword));

    private static IEnumerable<SyntaxToken> OwnTokens(SyntaxNode code) =>
        code.DescendantTokens(one =>
            one is not (AnonymousFunctionExpressionSyntax or LocalFunctionStatementSyntax)
        );
}
