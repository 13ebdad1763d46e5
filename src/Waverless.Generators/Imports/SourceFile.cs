using System.Runtime.CompilerServices;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Waverless.Generators.Imports;

/// <summary>The names and attributes in a file. After an edit, only the edited file is read again.</summary>
internal sealed class SourceFile
{
    private static readonly ConditionalWeakTable<SyntaxTree, SourceFile> Cache = new();

    private readonly HashSet<string> _names = [];
    private readonly List<string> _aliases = [];
    private readonly List<AttributeSyntax> _attributes = [];

    private SourceFile(SyntaxTree tree, CancellationToken ct)
    {
        Tree = tree;
        foreach (var node in tree.GetRoot(ct).DescendantNodes())
        {
            switch (node)
            {
                case SimpleNameSyntax name:
                    _names.Add(name.Identifier.ValueText);
                    break;
                case UsingDirectiveSyntax { Alias: { } alias }:
                    _aliases.Add(alias.Name.Identifier.ValueText);
                    break;
                case AttributeSyntax attribute:
                    _attributes.Add(attribute);
                    break;
            }
        }
    }

    public SyntaxTree Tree { get; }

    /// <summary>The names that the file's <c>using</c> directives declare.</summary>
    public IReadOnlyList<string> Aliases => _aliases;

    public IReadOnlyList<AttributeSyntax> Attributes => _attributes;

    public static SourceFile Of(SyntaxTree tree, CancellationToken ct) =>
        Cache.GetValue(tree, _ => new(tree, ct));

    /// <summary>Returns each use of the names that match a condition.</summary>
    public IEnumerable<SimpleNameSyntax> UsesOf(Func<string, bool> matches, CancellationToken ct) =>
        _names.Any(matches)
            ? Tree.GetRoot(ct)
                .DescendantNodes()
                .OfType<SimpleNameSyntax>()
                .Where(name => matches(name.Identifier.ValueText))
            : [];
}
