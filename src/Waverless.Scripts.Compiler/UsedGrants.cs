namespace Waverless.Scripts.Compiler;

/// <summary>Selects the declarations that a script names, so that other grants are not compiled.</summary>
internal static class UsedGrants
{
    public static SyntaxTree[] Select(string declarations, List<SyntaxNode> script)
    {
        var names = NamesIn(script).ToHashSet();
        if (!names.Overlaps(["Grants", "ScriptGrants", "Host", "HostGrants"]))
        {
            return [];
        }

        var tree = Sources.Generate("Grants.cs", declarations);
        var unused = tree.GetRoot()
            .DescendantNodes(node => node is not ClassDeclarationSyntax)
            .OfType<ClassDeclarationSyntax>()
            .SelectMany(type => type.Members)
            .ToList();
        while (unused.Find(member => IsUsed(member, names)) is { } used)
        {
            unused.Remove(used);
            names.UnionWith(NamesIn(used.DescendantNodes()));
        }

        return
        [
            tree.WithRootAndOptions(tree.GetRoot().RemoveNodes(unused, default)!, tree.Options),
        ];
    }

    private static bool IsUsed(MemberDeclarationSyntax member, HashSet<string> names) =>
        member switch
        {
            MethodDeclarationSyntax method => names.Contains(method.Identifier.ValueText),
            BaseTypeDeclarationSyntax type => names.Contains(type.Identifier.ValueText),
            _ => true,
        };

    private static IEnumerable<string> NamesIn(IEnumerable<SyntaxNode> nodes) =>
        nodes.OfType<SimpleNameSyntax>().Select(name => name.Identifier.ValueText);
}
