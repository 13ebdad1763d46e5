using System.Reflection.Metadata;

namespace Waverless.Scripts.Compiler;

/// <summary>
/// Reports valid C# that cannot work in the engine. These checks only improve messages: the sandbox is the
/// security boundary.
/// </summary>
internal static class UnsupportedCode
{
    public static void CheckDeclarations(IAssemblySymbol assembly, Report report)
    {
        foreach (var type in assembly.AllTypes())
        {
            IgnoredAttributes.CheckMembers(type, report);
            if (type.BaseType.Is("System.Text.Json.Serialization.JsonSerializerContext"))
            {
                report.Error(
                    type.Locations[0],
                    "A JsonSerializerContext needs a source generator, which does not run for scripts. "
                        + "Call JsonSerializer without a context."
                );
            }
        }
    }

    /// <summary>Returns the names of the methods with <c>[DllImport]</c>.</summary>
    public static IEnumerable<string> NativeMethods(MetadataReader metadata) =>
        metadata
            .MethodDefinitions.Select(metadata.GetMethodDefinition)
            .Where(method =>
                (method.Attributes & System.Reflection.MethodAttributes.PinvokeImpl) != 0
            )
            .Select(method => metadata.GetString(method.Name));

    public static void CheckCalls(
        CSharpCompilation compilation,
        MetadataReader metadata,
        List<SyntaxNode> nodes,
        Report report
    )
    {
        if (NativeMethods(metadata).Any())
        {
            var attribute = nodes.Find(node =>
                node is AttributeSyntax one
                && one.Name.ToString().Contains("DllImport", StringComparison.Ordinal)
            );
            report.Error(
                attribute?.GetLocation() ?? Location.None,
                "A script cannot call native code with [DllImport]. Use a grant of the host."
            );
        }

        // Binding the source again is expensive, so the emitted references select the names to look at.
        var names = FindSuspects(compilation, metadata);
        if (names.Count == 0)
        {
            return;
        }

        SemanticModel? model = null;
        foreach (var node in nodes)
        {
            var name =
                node is BaseObjectCreationExpressionSyntax
                    ? ".ctor"
                    : (node as SimpleNameSyntax)?.Identifier.ValueText;
            if (name is not null && names.Contains(name))
            {
                model =
                    model?.SyntaxTree == node.SyntaxTree
                        ? model
                        : compilation.GetSemanticModel(node.SyntaxTree);
                if (
                    model.GetSymbolInfo(node).Symbol
                        is (IMethodSymbol or IPropertySymbol)
                            and var symbol
                    && IsUnsupported(symbol)
                )
                {
                    report.Error(
                        node.GetLocation(),
                        $"'{symbol}' is not available in scripts.{AdviceFor(symbol)}"
                    );
                }
            }
        }
    }

    private static HashSet<string> FindSuspects(
        CSharpCompilation compilation,
        MetadataReader metadata
    )
    {
        var types = metadata
            .UsedTypes(compilation)
            .ToDictionary(type => type.Handle, type => type.Symbol);
        return
        [
            .. metadata
                .MemberReferences.Select(metadata.GetMemberReference)
                .SelectMany(member =>
                    types
                        .GetValueOrDefault(member.Parent)
                        ?.GetMembers(metadata.GetString(member.Name))
                    ?? []
                )
                .Select(symbol => (symbol as IMethodSymbol)?.AssociatedSymbol ?? symbol)
                .Where(IsUnsupported)
                .Select(symbol => symbol.Name),
        ];
    }

    private static bool IsUnsupported(ISymbol symbol) =>
        IsMarked(symbol) || IsMarked(symbol.ContainingType) || IsMarked(symbol.ContainingAssembly);

    private static bool IsMarked(ISymbol? symbol) =>
        symbol is not null
        && symbol
            .GetAttributes()
            .Any(one =>
                one
                    is {
                        AttributeClass.Name: "UnsupportedOSPlatformAttribute",
                        ConstructorArguments: [{ Value: "browser" }, ..]
                    }
            );

    private static string AdviceFor(ISymbol symbol) =>
        symbol.ContainingNamespace.Name switch
        {
            "Http" => " Use the asynchronous methods of ScriptContext.Http.",
            "Threading" or "Tasks" => " A script has one thread, which cannot block. Use 'await'.",
            _ => "",
        };
}
