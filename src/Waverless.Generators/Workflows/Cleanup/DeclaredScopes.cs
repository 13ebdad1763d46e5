using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds the calls of the context, such as <c>Cleanup</c>, in whose scopes code runs.</summary>
internal static class DeclaredScopes
{
    /// <summary>Returns whether the innermost scope always comes from one of the named methods.</summary>
    /// <remarks>The name <c>OnFailure</c> stands for all compensations.</remarks>
    public static bool RunsOnlyIn(IOperation operation, WorkflowCode code, params string[] methods)
    {
        var scopes = ScopesOf(code.FunctionOf(operation), code, new(SymbolEqualityComparer.Default))
            .ToList();
        return scopes.Count > 0 && scopes.TrueForAll(methods.Contains);
    }

    /// <summary>Returns the scopes of a function or delegate variable. Null for unknown callers.</summary>
    private static IEnumerable<string?> ScopesOf(
        ISymbol target,
        WorkflowCode code,
        HashSet<ISymbol> seen
    )
    {
        if (!seen.Add(target))
        {
            return [];
        }

        var uses = code.UsesOf(target);
        return
            uses.Count == 0
            || target.DeclaredAccessibility
                is not (Accessibility.Private or Accessibility.NotApplicable)
            ? [null]
            : uses.SelectMany(use =>
                use.Ancestors().Select(ScopeOf).OfType<string>().FirstOrDefault() is { } scope
                    ? [scope]
                    : ScopesOf(VariableOf(use) ?? code.FunctionOf(use), code, seen)
            );
    }

    private static string? ScopeOf(IOperation operation) =>
        operation switch
        {
            _ when operation.IsCompensation() => "OnFailure",
            IInvocationOperation call when call.CallsContext("Cleanup", "Race") =>
                call.TargetMethod.ContextRole(),
            _ => null,
        };

    private static ILocalSymbol? VariableOf(IOperation use) =>
        use.Parent
            is IDelegateCreationOperation { Parent.Parent: IVariableDeclaratorOperation declared }
            ? declared.Symbol
            : null;
}
