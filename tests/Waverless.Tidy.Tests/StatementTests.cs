using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Waverless.Tidy;

/// <summary>On the paths of a call, a commit and an event, a statement does one thing.</summary>
public sealed class StatementTests
{
    private static readonly string[] MainPaths =
    [
        "src/Waverless.AspNetCore/Functions",
        "src/Waverless.Cluster/Calls",
        "src/Waverless.Core/Kernel/CommitPipeline",
        "src/Waverless.Core/Kernel/EventPipeline",
        "src/Waverless.Core/Kernel/EventQueues/Fairness",
        "src/Waverless.Core/Kernel/EventQueues/Lanes",
        "src/Waverless.Core/Kernel/EventQueues/Partitions",
        "src/Waverless.Core/Kernel/EventQueues/Running",
        "src/Waverless.Core/Kernel/InvocationPipeline",
        "src/Waverless.Storage/Apply",
    ];

    [Fact]
    public void The_main_paths_have_no_dense_statement()
    {
        var found =
            from file in Repository.CSharp(MainPaths)
            from finding in Find(Repository.Text(file))
            select $"{file}:{finding}";

        var report = string.Join('\n', found);

        Assert.True(report.Length == 0, report);
    }

    [Theory]
    [InlineData("(a, b) = (1, 2);")]
    [InlineData("var (a, b) = (1, 2);")]
    [InlineData("(a, b) = (b, false);")]
    [InlineData("x = a ? 1 : b ? 2 : 3;")]
    [InlineData("x = a ? (b ? 1 : 2) : 3;")]
    [InlineData("_ = a ? Add() : Remove();")]
    [InlineData("x = a ? (y = 1) : 2;")]
    public void A_dense_statement_is_found(string statement) => Assert.Single(Find(statement));

    [Theory]
    [InlineData("(a, b) = (b, a);")]
    [InlineData("var (a, b) = Split();")]
    [InlineData("x = a ? 1 : 2;")]
    [InlineData("x = a ? new Y { Z = 1 } : null;")]
    public void A_plain_statement_is_accepted(string statement) => Assert.Empty(Find(statement));

    private static IEnumerable<string> Find(string source) =>
        from node in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes()
        let advice = Advise(node)
        where advice is not null
        select $"{node.GetLocation().GetLineSpan().StartLinePosition.Line + 1}: {advice}";

    private static string? Advise(SyntaxNode node) =>
        node switch
        {
            AssignmentExpressionSyntax { Right: TupleExpressionSyntax values } assignment
                when IsDeconstruction(assignment.Left) && !IsSwap(assignment.Left, values) =>
                "Assign each value in a statement of its own.",
            ConditionalExpressionSyntax conditional
                when Branches(conditional).OfType<ConditionalExpressionSyntax>().Any() =>
                "Use 'if' or 'switch' in place of a chain of conditionals.",
            ConditionalExpressionSyntax conditional when IsUsedForEffects(conditional) =>
                "Use 'if' in place of a conditional that is evaluated for its effects.",
            _ => null,
        };

    private static bool IsDeconstruction(ExpressionSyntax target) =>
        target is TupleExpressionSyntax or DeclarationExpressionSyntax;

    private static bool IsSwap(ExpressionSyntax target, TupleExpressionSyntax values) =>
        target is TupleExpressionSyntax { Arguments: [var first, var second] }
        && first.Expression.IsEquivalentTo(values.Arguments[1].Expression, topLevel: false)
        && second.Expression.IsEquivalentTo(values.Arguments[0].Expression, topLevel: false);

    private static bool IsUsedForEffects(ConditionalExpressionSyntax conditional) =>
        conditional.Parent
            is AssignmentExpressionSyntax { Left: IdentifierNameSyntax { Identifier.Text: "_" } }
        || Branches(conditional).OfType<AssignmentExpressionSyntax>().Any();

    private static ExpressionSyntax[] Branches(ConditionalExpressionSyntax conditional) =>
        [WithoutParentheses(conditional.WhenTrue), WithoutParentheses(conditional.WhenFalse)];

    private static ExpressionSyntax WithoutParentheses(ExpressionSyntax expression) =>
        expression is ParenthesizedExpressionSyntax outer
            ? WithoutParentheses(outer.Expression)
            : expression;
}
