using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Reading;

namespace Waverless.Generators.Imports;

/// <summary>A project together with its <see cref="MissingImports"/>.</summary>
/// <remarks>
/// The compiler does not show generated code to generators. In its compilation, and so in
/// <c>ForAttributeWithMetadataName</c>, an attribute that needs these imports has no type.
/// </remarks>
internal sealed class Project
{
    private readonly Compilation _withoutImports;

    private Project(Compilation compilation, string? imports, CancellationToken ct)
    {
        _withoutImports = compilation;
        Imports = imports;
        Files = [.. compilation.SyntaxTrees.Select(tree => SourceFile.Of(tree, ct))];
        Compilation = compilation;
        if (imports is not null)
        {
            var options = (CSharpParseOptions)Files[0].Tree.Options;
            var tree = CSharpSyntaxTree.ParseText(imports, options, cancellationToken: ct);
            Compilation = compilation.AddSyntaxTrees(tree);
        }
    }

    public Compilation Compilation { get; }

    public IReadOnlyList<SourceFile> Files { get; }

    public bool IsProgram => Compilation.Options.OutputKind != OutputKind.DynamicallyLinkedLibrary;

    /// <summary>Source of the generated <c>using</c> directives. Null if there are none.</summary>
    public string? Imports { get; }

    public static IncrementalValueProvider<Project> Of(
        IncrementalGeneratorInitializationContext context
    )
    {
        var isEnabled = context.AnalyzerConfigOptionsProvider.Select(
            static (options, _) => TrimmingGenerator.IsSet(options, "_WaverlessImportsNames")
        );
        var components = context
            .AdditionalTextsProvider.Where(static file => Path.GetExtension(file.Path) == ".razor")
            .Select(static (file, _) => Path.GetFileNameWithoutExtension(file.Path))
            .Collect();
        return context
            .CompilationProvider.Combine(isEnabled.Combine(components))
            .Select(
                static (input, ct) =>
                {
                    var (compilation, (isEnabled, components)) = input;
                    var imports = isEnabled
                        ? MissingImports.Write(compilation, components, ct)
                        : null;
                    return new Project(compilation, imports, ct);
                }
            );
    }

    /// <summary>Returns the declarations of one kind that have an attribute.</summary>
    /// <typeparam name="TNode">Kind of the declarations.</typeparam>
    /// <param name="attribute">Full name of the attribute's class.</param>
    /// <param name="ct">Cancels the search.</param>
    public IEnumerable<MarkedSymbol> Find<TNode>(string attribute, CancellationToken ct)
        where TNode : SyntaxNode
    {
        var nodes = CandidatesOf(attribute).Select(syntax => syntax.Parent!.Parent);
        return from node in nodes.OfType<TNode>().Distinct()
            let symbol = SymbolOf(node, ct)
            where symbol is not null
            from found in symbol.GetAttributes().Where(one => IsOn(node, one, attribute)).Take(1)
            select new MarkedSymbol(node, symbol, found, Compilation);
    }

    /// <summary>Returns the attributes whose spelling can mean the class with a full name.</summary>
    public IEnumerable<AttributeSyntax> CandidatesOf(string attribute)
    {
        var name = attribute[(attribute.LastIndexOf('.') + 1)..];
        var spellings = new HashSet<string>(Files.SelectMany(file => file.Aliases)) { name };
        return from file in Files
            from syntax in file.Attributes
            let text = syntax.Name.GetLastToken().ValueText
            where spellings.Contains(text) || spellings.Contains(text + NameUse.Suffix)
            select syntax;
    }

    /// <summary>Returns whether the name of an attribute resolves only through the imports.</summary>
    public bool IsImported(AttributeData attribute, CancellationToken ct)
    {
        if (
            Imports is null
            || attribute.ApplicationSyntaxReference?.GetSyntax(ct) is not { } syntax
        )
        {
            return false;
        }

        // The compiler can also offer a type that is no attribute, such as System.Index.
        var type = _withoutImports.GetSemanticModel(syntax.SyntaxTree).GetTypeInfo(syntax, ct).Type;
        return type is null || !attribute.Is(type.OriginalDefinition.ToDisplayString());
    }

    /// <summary>Returns whether other projects can use a symbol. False in a program.</summary>
    public bool Exports(ISymbol symbol)
    {
        var hasFriends =
            Compilation.Assembly.Find("System.Runtime.CompilerServices.InternalsVisibleToAttribute")
            is not null;
        for (var one = symbol; one is not null; one = one.ContainingType)
        {
            var isHidden = one.DeclaredAccessibility switch
            {
                Accessibility.Private => true,
                Accessibility.Internal or Accessibility.ProtectedAndInternal => !hasFriends,
                _ => false,
            };
            if (isHidden)
            {
                return false;
            }
        }

        return !IsProgram;
    }

    // A partial type or method has the attributes of all its parts.
    private static bool IsOn(SyntaxNode node, AttributeData attribute, string name) =>
        attribute.Is(name)
        && attribute.ApplicationSyntaxReference is { } place
        && place.SyntaxTree == node.SyntaxTree
        && node.Span.Contains(place.Span);

    private ISymbol? SymbolOf(SyntaxNode node, CancellationToken ct)
    {
        var model = Compilation.GetSemanticModel(node.SyntaxTree);
        return node is LambdaExpressionSyntax
            ? model.GetSymbolInfo(node, ct).Symbol
            : model.GetDeclaredSymbol(node, ct);
    }
}

/// <summary>A declaration with the attribute that a generator has searched for.</summary>
internal sealed record MarkedSymbol(
    SyntaxNode Node,
    ISymbol Symbol,
    AttributeData Attribute,
    Compilation Compilation
);
