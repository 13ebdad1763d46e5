using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Imports;
using Waverless.Generators.Models;
using Waverless.Generators.Writing;

namespace Waverless.Generators.Reading;

/// <summary>Finds the calls of <c>AddWaverless</c> that add the functions of their project.</summary>
/// <remarks>
/// A call can contain or follow generated code, which a generator does not see. The compiler then
/// offers only candidates for the called method, or nothing.
/// </remarks>
internal sealed class HostCallReader(
    Project project,
    IReadOnlyList<FunctionSet> sets,
    CancellationToken ct
)
{
    private const string Configuration =
        "global::Microsoft.Extensions.Configuration.IConfiguration";

    /// <summary>Returns the calls. Empty for a library, and if the program selects its functions.</summary>
    public EquatableArray<HostCall> Read()
    {
        var isProgram =
            project.Compilation.Options.OutputKind != OutputKind.DynamicallyLinkedLibrary;
        if (!isProgram || !CanIntercept() || new ExplicitRegistrations(project, sets, ct).Exist())
        {
            return default;
        }

        var calls =
            from file in project.Files
            from name in file.UsesOf(static text => text == "AddWaverless", ct)
            select Read(ExplicitRegistrations.CallOf(name));
        return new([.. calls.OfType<HostCall>()]);
    }

    // The package's targets list the namespace. Without it, an interceptor is a compile error.
    private bool CanIntercept() =>
        project.Files[0].Tree.Options.Features.TryGetValue("InterceptorsNamespaces", out var all)
        && all.Split(';').Contains(InterceptorWriter.Namespace);

    private HostCall? Read(InvocationExpressionSyntax? call)
    {
        if (call is null)
        {
            return null;
        }

        var model = project.Compilation.GetSemanticModel(call.SyntaxTree);
        var found = model.GetSymbolInfo(call, ct);
        var methods = found.Symbol is { } only
            ? [only]
            : found.CandidateSymbols.Where(one => CanBeCalled(one, call));
        if (
            methods.Any(one => Names.Of(one.ContainingType) != InterceptorWriter.Extensions)
            || model.GetInterceptableLocation(call, ct) is not { } place
        )
        {
            return null;
        }

        var types = found.Symbol is IMethodSymbol method
            ? method.Parameters.Select(one => one.Type)
            : call.ArgumentList.Arguments.Select(one => model.GetTypeInfo(one.Expression, ct).Type);
        return new(
            $"{place.Version}, {Names.Literal(place.Data)}",
            types.Any(type => type is not null && Names.IsOrImplements(type, Configuration))
        );
    }

    // An error in the body of a lambda makes every overload a candidate.
    private static bool CanBeCalled(ISymbol candidate, InvocationExpressionSyntax call) =>
        !call.ArgumentList.Arguments.Any(one => one.Expression is AnonymousFunctionExpressionSyntax)
        || candidate is not IMethodSymbol method
        || method.Parameters.Any(one => one.Type.TypeKind == TypeKind.Delegate);
}
