using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;

namespace Waverless.Scripts.Compiler;

/// <summary>Relates Roslyn's symbols to the metadata of an assembly.</summary>
internal static class Symbols
{
    public static IEnumerable<INamedTypeSymbol> AllTypes(this IAssemblySymbol assembly)
    {
        var pending = new Queue<INamespaceOrTypeSymbol>([assembly.GlobalNamespace]);
        while (pending.TryDequeue(out var next))
        {
            if (next is INamedTypeSymbol type)
            {
                yield return type;
            }

            foreach (
                var member in (next as INamespaceSymbol)?.GetMembers() ?? next.GetTypeMembers()
            )
            {
                pending.Enqueue(member);
            }
        }
    }

    /// <summary>Returns the token that a method has received in the emitted assembly.</summary>
    public static int TokenOf(this MetadataReader metadata, IMethodSymbol method)
    {
        // Methods are emitted in the order of their declarations, except for unimplemented partial methods.
        var index = method
            .ContainingType.GetMembers(method.Name)
            .OfType<IMethodSymbol>()
            .Where(one => one is not { IsPartialDefinition: true, PartialImplementationPart: null })
            .ToList()
            .IndexOf(method);
        return MetadataTokens.GetToken(
            metadata
                .DefinitionOf(method.ContainingType)
                .GetMethods()
                .Where(one =>
                    metadata.StringComparer.Equals(
                        metadata.GetMethodDefinition(one).Name,
                        method.Name
                    )
                )
                .ElementAt(index)
        );
    }

    /// <summary>Returns the top-level types of other assemblies that an assembly uses.</summary>
    /// <remarks>The symbol is null if the type does not exist.</remarks>
    public static IEnumerable<(
        EntityHandle Handle,
        string Name,
        INamedTypeSymbol? Symbol
    )> UsedTypes(this MetadataReader metadata, CSharpCompilation compilation)
    {
        var assemblies = compilation.SourceModule.ReferencedAssemblySymbols.ToDictionary(
            assembly => assembly.Name,
            StringComparer.OrdinalIgnoreCase
        );
        foreach (var handle in metadata.TypeReferences)
        {
            var type = metadata.GetTypeReference(handle);
            if (type.ResolutionScope.Kind == HandleKind.AssemblyReference)
            {
                var scope = metadata.GetAssemblyReference(
                    (AssemblyReferenceHandle)type.ResolutionScope
                );
                var assembly = assemblies.GetValueOrDefault(metadata.GetString(scope.Name));
                var name =
                    $"{metadata.GetString(type.Namespace)}.{metadata.GetString(type.Name)}".TrimStart(
                        '.'
                    );
                var symbol =
                    assembly?.GetTypeByMetadataName(name) ?? assembly?.ResolveForwardedType(name);
                yield return (handle, name, symbol is IErrorTypeSymbol ? null : symbol);
            }
        }
    }

    private static TypeDefinition DefinitionOf(this MetadataReader metadata, INamedTypeSymbol type)
    {
        var outer = type.ContainingType;
        var space = "";
        for (
            var part = type.ContainingNamespace;
            outer is null && !part.IsGlobalNamespace;
            part = part.ContainingNamespace
        )
        {
            space = space is "" ? part.Name : $"{part.Name}.{space}";
        }

        // Top-level types come before nested types.
        IEnumerable<TypeDefinitionHandle> candidates = outer is null
            ? metadata.TypeDefinitions
            : metadata.DefinitionOf(outer).GetNestedTypes();
        return candidates
            .Select(metadata.GetTypeDefinition)
            .First(one =>
                metadata.StringComparer.Equals(one.Name, type.MetadataName)
                && metadata.StringComparer.Equals(one.Namespace, space)
            );
    }
}
