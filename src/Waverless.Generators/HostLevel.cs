using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

/// <summary>Finds the value of <c>Waverless:Defaults</c> with which a project runs.</summary>
/// <remarks>The level turns on compile errors, so a name that only looks alike must not count.</remarks>
internal static class HostLevel
{
    public static readonly Version V12 = new(1, 2);
    public static readonly Version V13 = new(1, 3);

    /// <summary>Returns the level in the project file. Null if there is none.</summary>
    public static Version? Declared(AnalyzerOptions options) =>
        Parse(Property(options, "WaverlessHostDefaults"));

    /// <summary>
    /// Returns the declared level, else the lowest level in the code, else the level in appsettings.json.
    /// Null if the level is unknown.
    /// </summary>
    public static Version? Find(Compilation compilation, AnalyzerOptions options)
    {
        if (Declared(options) is { } declared)
        {
            return declared;
        }

        return bool.TryParse(Property(options, "WaverlessHostHasDefaults"), out var isSet) && !isSet
            ? null
            : InCode(compilation).Min() ?? Parse(Property(options, "_WaverlessConfiguredDefaults"));
    }

    private static IEnumerable<Version?> InCode(Compilation compilation) =>
        from tree in compilation.SyntaxTrees
        from token in tree.GetRoot().DescendantTokens()
        where token.ValueText is "UseDefaults" or "Defaults" or "Waverless:Defaults"
        let model = compilation.GetSemanticModel(tree)
        where
            token.ValueText == "Waverless:Defaults"
            || model.GetSymbolInfo(token.Parent!).Symbol?.ContainingAssembly?.Name
                == "Waverless.Hosting"
        from part in ValueOf(token.Parent!)?.DescendantNodesAndSelf() ?? []
        where part is LiteralExpressionSyntax or IdentifierNameSyntax
        select Parse(model.GetConstantValue(part).Value as string);

    /// <summary>Returns the code that gives a value to a method, a property or a key. Null if none.</summary>
    private static SyntaxNode? ValueOf(SyntaxNode name) =>
        name.Parent switch
        {
            MemberAccessExpressionSyntax access when access.Name == name => ValueOf(access),
            InvocationExpressionSyntax call => call.ArgumentList,
            AssignmentExpressionSyntax assignment when assignment.Left == name => assignment.Right,
            _ when name is not LiteralExpressionSyntax => null,
            ArgumentSyntax { Parent: BracketedArgumentListSyntax { Parent: { } indexer } } =>
                ValueOf(indexer),
            ArgumentSyntax argument => argument.Parent,
            var pair => pair.IsKind(SyntaxKind.ComplexElementInitializerExpression) ? pair : null,
        };

    public static string? Property(AnalyzerOptions options, string name) =>
        options.AnalyzerConfigOptionsProvider.GlobalOptions.TryGetValue(
            $"build_property.{name}",
            out var text
        )
            ? text
            : null;

    private static Version? Parse(string? text) =>
        Version.TryParse(text, out var level) ? level : null;
}
