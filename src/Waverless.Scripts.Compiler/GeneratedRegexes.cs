using System.Text.RegularExpressions;

namespace Waverless.Scripts.Compiler;

/// <summary>Implements members with <c>[GeneratedRegex]</c> by an ordinary, cached regex.</summary>
internal static class GeneratedRegexes
{
    private const string Regex = "System.Text.RegularExpressions.Regex";
    public const string Attribute = "System.Text.RegularExpressions.GeneratedRegexAttribute";

    /// <summary>A regex takes its rules for letter case from the current culture.</summary>
    private const string Factory = """
        using System.Globalization;
        using System.Text.RegularExpressions;
        file static class __Regexes
        {
            public static global::System.Text.RegularExpressions.Regex Create(
                string pattern, int options, int timeout, string culture)
            {
                var current = CultureInfo.CurrentCulture;
                if (current.Name != culture) CultureInfo.CurrentCulture = new(culture);
                try { return new(pattern, (RegexOptions)options, TimeSpan.FromMilliseconds(timeout)); }
                finally { if (current.Name != culture) CultureInfo.CurrentCulture = current; }
            }
        }
        """;

    public static CSharpCompilation Implement(
        CSharpCompilation compilation,
        List<SyntaxNode> nodes,
        Report report
    )
    {
        var parts = new List<string>();
        foreach (var member in nodes.OfType<MemberDeclarationSyntax>())
        {
            if (
                member.AttributeLists.Count > 0
                && member.Modifiers.Any(SyntaxKind.PartialKeyword)
                && compilation.GetSemanticModel(member.SyntaxTree).GetDeclaredSymbol(member)
                    is (IMethodSymbol or IPropertySymbol)
                        and var symbol
                && symbol.GetAttributes().FirstOrDefault(one => one.AttributeClass.Is(Attribute))
                    is { } attribute
            )
            {
                try
                {
                    parts.Add(Implement(member, symbol, ArgumentsOf(attribute)));
                }
                catch (ArgumentException error)
                {
                    report.Error(member.GetLocation(), error.Message);
                }
            }
        }

        return parts is []
            ? compilation
            : compilation.AddSyntaxTrees(
                Sources.Generate("Regexes.cs", string.Join('\n', parts.Prepend(Factory)))
            );
    }

    private static string ArgumentsOf(AttributeData attribute)
    {
        var values = attribute.ConstructorArguments;
        if (values is not [{ Value: string pattern }, ..])
        {
            throw new ArgumentException(
                "[GeneratedRegex] needs a constant pattern and valid options."
            );
        }

        var options = values is [_, { Value: int flags }, ..]
            ? flags & ~(int)RegexOptions.Compiled
            : 0;
        var timeout = values is [_, _, { Value: int milliseconds }, ..] ? milliseconds : -1;

        // Rejects an invalid pattern at deployment.
        _ = new Regex(pattern, (RegexOptions)options, TimeSpan.FromMilliseconds(timeout));

        // Regexes have three sets of rules, so the engine needs no data of the named culture.
        var name = values is [_, .., { Value: string last }] ? last : "";
        var culture = name.Split('-')[0].ToUpperInvariant() switch
        {
            "" => "",
            "TR" or "AZ" => "tr-TR",
            _ => "en-US",
        };
        return $"{SymbolDisplay.FormatLiteral(pattern, quote: true)}, {options}, {timeout}, \"{culture}\"";
    }

    private static string Implement(
        MemberDeclarationSyntax member,
        ISymbol symbol,
        string arguments
    )
    {
        var signature = symbol is IMethodSymbol ? $"@{symbol.Name}()" : $"@{symbol.Name}";
        var text = $"""
            private static global::{Regex}? __{symbol.Name};
            {member.Modifiers} global::{Regex} {signature} =>
                __{symbol.Name} ??= global::__Regexes.Create({arguments});
            """;
        foreach (var type in member.Ancestors().OfType<TypeDeclarationSyntax>())
        {
            var kind = $"{type.Keyword} {(type as RecordDeclarationSyntax)?.ClassOrStructKeyword}";
            text = $"partial {kind} {type.Identifier}{type.TypeParameterList} {{ {text} }}";
        }

        var space = symbol.ContainingNamespace;
        return space.IsGlobalNamespace ? text : $"namespace {space} {{ {text} }}";
    }
}
