using Microsoft.CodeAnalysis;
using Waverless.Generators.Reading;
using Waverless.Generators.Writing;

namespace Waverless.Generators.Imports;

/// <summary>Writes global <c>using</c> directives for the Waverless types that a project lacks.</summary>
/// <remarks>
/// An imported namespace would make the names of other libraries ambiguous, and an alias would hide them.
/// A name is therefore imported only if the project gives it no other meaning.
/// </remarks>
internal static class MissingImports
{
    /// <summary>Returns the source of the directives. Null if the project needs none.</summary>
    /// <param name="compilation">The project.</param>
    /// <param name="components">Names of the Razor components, which are not in the compilation yet.</param>
    /// <param name="ct">Cancels the search.</param>
    public static string? Write(
        Compilation compilation,
        IEnumerable<string> components,
        CancellationToken ct
    )
    {
        var types = new PlatformTypes(compilation);
        var files = compilation.SyntaxTrees.Select(tree => SourceFile.Of(tree, ct)).ToList();
        var uses = files.SelectMany(file => UsesIn(file, compilation, types, ct)).ToList();
        var declared = new HashSet<string>(
            files.SelectMany(file => file.Aliases).Concat(components)
        );
        var taken = uses.GroupBy(use => use.Type, SymbolEqualityComparer.Default)
            .Where(same => same.Any(use => use.IsForeign) || IsDeclared(same.Key!.Name))
            .Select(same => same.First().Type)
            .ToList();
        var directives = uses.Where(use => use.IsMissing)
            .Select(use => DirectiveOf(use.Type, taken))
            .OfType<string>()
            .ToList();
        if (directives.Count == 0)
        {
            return null;
        }

        directives.AddRange(types.Extensions.Select(type => $"static {Names.Of(type)}"));
        var code = SetWriter.Begin();
        foreach (var directive in new SortedSet<string>(directives, StringComparer.Ordinal))
        {
            code.Line($"global using {directive};");
        }

        return code.ToString();

        bool IsDeclared(string name) =>
            declared.Contains(name)
            || compilation.ContainsSymbolsWithName(name, SymbolFilter.Type, ct);
    }

    private static IEnumerable<NameUse> UsesIn(
        SourceFile file,
        Compilation compilation,
        PlatformTypes types,
        CancellationToken ct
    )
    {
        var model = compilation.GetSemanticModel(file.Tree);
        return file.UsesOf(types.Contains, ct)
            .Select(name => NameUse.Of(name, model, types))
            .OfType<NameUse>();
    }

    /// <summary>Returns null if the directive would change the meaning of a name that is taken.</summary>
    private static string? DirectiveOf(INamedTypeSymbol type, List<INamedTypeSymbol> taken)
    {
        if (!type.IsGenericType)
        {
            return taken.Contains(type, SymbolEqualityComparer.Default)
                ? null
                : $"{type.Name} = {Names.Of(type)}";
        }

        // C# has no alias for a generic type.
        var space = type.ContainingNamespace.ToDisplayString();
        return taken.Exists(one => one.ContainingNamespace.ToDisplayString() == space)
            ? null
            : $"global::{space}";
    }
}
