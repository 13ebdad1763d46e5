using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Imports;
using Waverless.Generators.Workflows;

namespace Waverless.Generators.Reading.Entities;

/// <summary>Finds the <c>[Index]</c> of Waverless outside entities, and that of EF Core on them.</summary>
/// <remarks>Returns diagnostics, because <c>#pragma</c> cannot suppress a <see cref="Finding"/>.</remarks>
internal static class MisplacedIndexes
{
    private const string EfIndex = "Microsoft.EntityFrameworkCore.IndexAttribute";

    public static IEnumerable<Diagnostic> Find(Project project, CancellationToken ct)
    {
        var entities = project
            .Find<TypeDeclarationSyntax>(Names.Entity, ct)
            .Select(found => (INamedTypeSymbol)found.Symbol)
            .ToList();
        return entities.SelectMany(FindForeign).Concat(FindUnused(project, entities, ct));
    }

    // An inherited index is reported at the entity, because other types can need it in the base class.
    private static IEnumerable<Diagnostic> FindForeign(INamedTypeSymbol entity) =>
        from type in entity.WithBaseTypes()
        from attribute in type.GetAttributes()
        where attribute.Is(EfIndex)
        let isOwn = SymbolEqualityComparer.Default.Equals(type, entity)
        select Diagnostic.Create(
            Rules.ForeignIndex,
            Names.LocationOf(isOwn ? attribute : entity.Find(Names.Entity)!, entity),
            entity.Name
        );

    private static IEnumerable<Diagnostic> FindUnused(
        Project project,
        List<INamedTypeSymbol> entities,
        CancellationToken ct
    )
    {
        // IndexReader applies the indexes of base classes, and reports those of declared subtypes.
        var read = new HashSet<ISymbol>(
            entities
                .SelectMany(entity => IndexReader.BasesOf(entity).Append(entity))
                .Concat(entities.SelectMany(IndexReader.SubtypesOf))
                .Select(type => type.OriginalDefinition),
            SymbolEqualityComparer.Default
        );
        var types =
            from syntax in project.CandidatesOf(Names.Index)
            let declaration = syntax.FirstAncestorOrSelf<TypeDeclarationSyntax>()
            where declaration is not null
            select project
                .Compilation.GetSemanticModel(declaration.SyntaxTree)
                .GetDeclaredSymbol(declaration, ct);

        // An entity of another project can derive from the class. A using directive shows that intent.
        return from type in types
                .Distinct(SymbolEqualityComparer.Default)
                .OfType<INamedTypeSymbol>()
            where !read.Contains(type)
            let canBeBase = type is { TypeKind: TypeKind.Class, IsSealed: false, IsStatic: false }
                && project.Exports(type)
            from symbol in type.GetMembers().OfType<IPropertySymbol>().Append<ISymbol>(type)
            from attribute in symbol.GetAttributes()
            where attribute.Is(Names.Index) && (!canBeBase || project.IsImported(attribute, ct))
            select Diagnostic.Create(
                Rules.IndexWithoutEntity,
                Names.LocationOf(attribute, symbol),
                type.Name,
                canBeBase
                    ? "add [Entity], or 'using Waverless.Entities;' if entities of other projects derive "
                        + "from the class"
                    : "declare the index in a type with [Entity]"
            );
    }
}
