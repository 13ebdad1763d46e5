using System.Text;
using Microsoft.CodeAnalysis.Text;
using static Waverless.Scripts.CSharp.Compiling.CompilerLimits;

namespace Waverless.Scripts.Compiler;

/// <summary>Parses source files, and rejects those that would be too expensive to compile.</summary>
internal static class Sources
{
    private const string GeneratedFolder = "<generated>/";

    private static readonly CSharpParseOptions Options = new(
        LanguageVersion.CSharp14,
        DocumentationMode.None,
        preprocessorSymbols:
        [
            "RELEASE",
            "TRACE",
            "NET",
            "NETCOREAPP",
            "NET10_0",
            .. Enumerable.Range(5, 6).Select(version => $"NET{version}_0_OR_GREATER"),
            .. "1_0 1_1 2_0 2_1 2_2 3_0 3_1"
                .Split(' ')
                .Select(version => $"NETCOREAPP{version}_OR_GREATER"),
        ]
    );

    public static SyntaxTree Usings { get; } =
        Generate(
            "Usings.cs",
            """
            global using System;
            global using System.Collections.Generic;
            global using System.IO;
            global using System.Linq;
            global using System.Net.Http;
            global using System.Threading;
            global using System.Threading.Tasks;
            global using Waverless.Scripts;
            """
        );

    public static SyntaxTree Generate(string name, string text) =>
        CSharpSyntaxTree.ParseText(text, Options, GeneratedFolder + name, Encoding.UTF8);

    public static bool IsGenerated(SyntaxTree? tree) =>
        tree?.FilePath.StartsWith(GeneratedFolder, StringComparison.Ordinal) == true;

    /// <summary>Returns the syntax tree of a file. Null if the file was rejected before parsing.</summary>
    public static SyntaxTree? Parse(CompilerFile file, Report report)
    {
        SourceText text;
        try
        {
            text = SourceText.From(file.Content, file.Content.Length, new UTF8Encoding(true, true));
        }
        catch (DecoderFallbackException)
        {
            report.Error(file.Path, "The file is not valid UTF-8. Save it with that encoding.");
            return null;
        }

        if (FindDeepBracket(text) is { } span)
        {
            report.Error(
                Location.Create(file.Path, span, text.Lines.GetLinePositionSpan(span)),
                $"The code is nested more than {NestingMax} levels deep. Split it into methods."
            );
            return null;
        }

        var tree = CSharpSyntaxTree.ParseText(text, Options, file.Path);
        report.Add(
            tree.GetDiagnostics()
                .Where(one => one.Severity == DiagnosticSeverity.Error)
                .Take(DiagnosticsMax)
        );

        // After a class, a top-level statement is more likely the result of a misplaced brace.
        var members = tree.GetCompilationUnitRoot()
            .Members.Take(report.HasErrors ? 1 : int.MaxValue);
        if (members.OfType<GlobalStatementSyntax>().FirstOrDefault() is { } statement)
        {
            report.Error(
                statement.GetLocation(),
                $"A script cannot have top-level statements or methods. {Functions.Example}"
            );
        }

        return tree;
    }

    /// <summary>Rejects long chains and nested lambdas, whose cost is quadratic or exponential.</summary>
    public static void CheckDepth(List<SyntaxNode> nodes, Report report)
    {
        var open = new Stack<(SyntaxNode Node, int Lambdas)>();
        foreach (var node in nodes)
        {
            (SyntaxNode Node, int Lambdas) outer;
            while (open.TryPeek(out outer) && outer.Node != node.Parent)
            {
                open.Pop();
            }

            var lambdas = outer.Lambdas + (node is AnonymousFunctionExpressionSyntax ? 1 : 0);
            open.Push((node, lambdas));
            if (lambdas > LambdaNestingMax || open.Count > SyntaxDepthMax)
            {
                report.Error(
                    node.GetLocation(),
                    lambdas > LambdaNestingMax
                        ? $"Lambdas are nested more than {LambdaNestingMax} levels deep. Use methods."
                        : $"The code chains more than {SyntaxDepthMax} operations. Split the statement."
                );
                return;
            }
        }
    }

    // The parser looks ahead at each opening bracket, so the depth is checked on tokens.
    private static TextSpan? FindDeepBracket(SourceText text)
    {
        var (brackets, angles) = (0, 0);
        foreach (var token in SyntaxFactory.ParseTokens(text.ToString(), options: Options))
        {
            var kind = token.Kind();
            brackets += kind switch
            {
                SyntaxKind.OpenParenToken
                or SyntaxKind.OpenBraceToken
                or SyntaxKind.OpenBracketToken => 1,
                SyntaxKind.CloseParenToken
                or SyntaxKind.CloseBraceToken
                or SyntaxKind.CloseBracketToken when brackets > 0 => -1,
                _ => 0,
            };

            // A token that cannot be part of a type shows that the angle brackets were comparisons.
            angles = kind switch
            {
                SyntaxKind.LessThanToken => angles + 1,
                SyntaxKind.GreaterThanToken when angles > 0 => angles - 1,
                SyntaxKind.IdentifierToken or SyntaxKind.DotToken or SyntaxKind.CommaToken =>
                    angles,
                _ => SyntaxFacts.IsPredefinedType(kind) ? angles : 0,
            };
            if (brackets + angles > NestingMax)
            {
                return token.Span;
            }
        }

        return null;
    }
}
