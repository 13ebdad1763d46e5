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
        if (
            !project.IsProgram
            || !CanIntercept()
            || new ExplicitRegistrations(project, sets, ct).Exist()
        )
        {
            return default;
        }

        var calls =
            from file in project.Files
            from name in file.UsesOf(static text => text == "AddWaverless", ct)
            select Read(ExplicitRegistrations.CallOf(name));
        return new([.. calls.OfType<HostCall>()]);
    }

    /// <summary>Reports each class of a program with functions that no call adds.</summary>
    /// <remarks>Unlike a <see cref="Finding"/>, a diagnostic obeys <c>#pragma</c>.</remarks>
    public IEnumerable<Diagnostic> FindUnadded()
    {
        if (sets.Count == 0 || !project.IsProgram || !CanIntercept() || Read().Count > 0)
        {
            return [];
        }

        var registrations = new ExplicitRegistrations(project, sets, ct);
        var selects = registrations.Exist();
        var types = project
            .Find<TypeDeclarationSyntax>(Names.Functions, ct)
            .Select(found => (INamedTypeSymbol)found.Symbol)
            .Concat(
                project.Find<SyntaxNode>(Names.Job, ct).Select(found => found.Symbol.ContainingType)
            );
        return from omitted in registrations.FindOmitted()
            let type = types.First(one => Names.Of(one) == omitted.Key.Type)
            select Diagnostic.Create(
                Rules.UnaddedFunctions,
                type.Locations[0],
                type.Name,
                string.Join(", ", omitted.Select(function => function.Address)),
                selects
                    ? $"call Add{omitted.Key.Name}() in the callback of AddWaverless, which adds no "
                        + "functions in a project that selects some itself"
                    : "call services.AddWaverless() in this project, because a call in a library or "
                        + "through a delegate does not add them"
            );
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
