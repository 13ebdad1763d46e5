using Microsoft.CodeAnalysis;

namespace Waverless.Generators.Imports;

/// <summary>The public types in the Waverless namespaces of the packages that a project references.</summary>
internal sealed class PlatformTypes
{
    private const string Root = "Waverless";

    private readonly List<INamedTypeSymbol> _all;
    private readonly ILookup<string, INamedTypeSymbol> _byName;

    public PlatformTypes(Compilation compilation)
    {
        _all =
        [
            .. from assembly in compilation.SourceModule.ReferencedAssemblySymbols
            where assembly.Name.StartsWith($"{Root}.", StringComparison.Ordinal)
            from space in assembly.GlobalNamespace.GetMembers(Root).OfType<INamespaceSymbol>()
            from type in TypesIn(space)
            where type.DeclaredAccessibility == Accessibility.Public

            // A reference with an extern alias is not in the global namespace.
            where compilation.GetMetadataReference(assembly)?.Properties.Aliases is null or []
            select type,
        ];
        _byName = _all.ToLookup(type => type.Name);
    }

    /// <summary>The classes that declare extension methods.</summary>
    public IEnumerable<INamedTypeSymbol> Extensions =>
        _all.Where(type =>
            type.IsStatic
            && type.GetMembers().Any(member => member is IMethodSymbol { IsExtensionMethod: true })
        );

    /// <summary>Returns whether a name can mean one of the types, also as an attribute.</summary>
    public bool Contains(string name) =>
        _byName.Contains(name) || _byName.Contains(name + NameUse.Suffix);

    /// <summary>Returns the type with a name. Null if there is none, or more than one.</summary>
    public INamedTypeSymbol? Find(string name, int arity) =>
        _byName[name].Where(type => type.Arity == arity).ToList() is [var only] ? only : null;

    private static IEnumerable<INamedTypeSymbol> TypesIn(INamespaceSymbol space) =>
        space.GetTypeMembers().Concat(space.GetNamespaceMembers().SelectMany(TypesIn));
}
