using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Workflows;

namespace Waverless.Generators.Imports;

/// <summary>A place where code uses the name of a Waverless type without a namespace.</summary>
/// <param name="Type">The Waverless type with that name.</param>
/// <param name="IsMissing">Whether the name has no meaning in that place.</param>
/// <param name="IsForeign">Whether the name means another type or a namespace in that place.</param>
internal sealed record NameUse(INamedTypeSymbol Type, bool IsMissing, bool IsForeign)
{
    public const string Suffix = "Attribute";

    /// <summary>Looks up a name. Returns null if no import could affect the name.</summary>
    public static NameUse? Of(SimpleNameSyntax name, SemanticModel model, PlatformTypes types)
    {
        var text = name.Identifier.ValueText;
        var isAttribute = name.Parent is AttributeSyntax;
        var hasSuffix = text.EndsWith(Suffix, StringComparison.Ordinal);
        var typeName = isAttribute && !hasSuffix ? text + Suffix : text;
        if (!CanBeImported(name) || types.Find(typeName, name.Arity) is not { } type)
        {
            return null;
        }

        var meanings = (isAttribute ? FindAttributes(name, model) : Find(name, model)).ToList();
        var isForeign = meanings
            .OfType<INamespaceOrTypeSymbol>()
            .Any(one => !SymbolEqualityComparer.Default.Equals(one, type));
        return new(type, meanings.Count == 0, isForeign);
    }

    private static bool CanBeImported(SimpleNameSyntax name) =>
        name.Parent switch
        {
            _ when name.FirstAncestorOrSelf<UsingDirectiveSyntax>() is not null => false,
            QualifiedNameSyntax qualified => qualified.Left == name,
            MemberAccessExpressionSyntax access => access.Expression == name,
            AliasQualifiedNameSyntax or BaseNamespaceDeclarationSyntax => false,
            ArgumentSyntax or ConstantPatternSyntax or CaseSwitchLabelSyntax => true,
            _ => SyntaxFacts.IsInTypeOnlyContext(name),
        };

    private static IEnumerable<ISymbol> Find(SimpleNameSyntax name, SemanticModel model)
    {
        var text = name.Identifier.ValueText;
        var found = SyntaxFacts.IsInNamespaceOrTypeContext(name)
            ? model.LookupNamespacesAndTypes(name.SpanStart, name: text)
            : model.LookupSymbols(name.SpanStart, name: text);
        return found.Where(one => ((one as INamedTypeSymbol)?.Arity ?? 0) == name.Arity);
    }

    // [Timer] does not mean System.Threading.Timer, because that class is no attribute.
    private static IEnumerable<ISymbol> FindAttributes(
        SimpleNameSyntax name,
        SemanticModel model
    ) =>
        from text in new[] { name.Identifier.ValueText, name.Identifier.ValueText + Suffix }
        from type in model
            .LookupNamespacesAndTypes(name.SpanStart, name: text)
            .OfType<INamedTypeSymbol>()
        where type.Arity == name.Arity
        where type.WithBaseTypes().Any(one => one.Name == Suffix || one is IErrorTypeSymbol)
        select type;
}
