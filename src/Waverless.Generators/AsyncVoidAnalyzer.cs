using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Waverless.Generators.Reading;

namespace Waverless.Generators;

/// <summary>Reports <c>async void</c> methods that implement or override a job or function.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class AsyncVoidAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.AsyncVoidImplementation);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterSymbolAction(Check, SymbolKind.NamedType);
    }

    private static void Check(SymbolAnalysisContext context)
    {
        var type = (INamedTypeSymbol)context.Symbol;
        foreach (var method in type.GetMembers().OfType<IMethodSymbol>().Where(IsAsyncVoid))
        {
            if (BasesOf(method).FirstOrDefault(IsEntry) is { } overridden)
            {
                Report(context, method, overridden);
            }
        }

        foreach (
            var job in type
                .AllInterfaces.SelectMany(one => one.GetMembers())
                .OfType<IMethodSymbol>()
        )
        {
            if (
                job.ReturnsVoid
                && job.Find(Names.Job) is not null
                && FindNew(type, job) is { } method
            )
            {
                Report(context, method, job);
            }
        }
    }

    /// <summary>Returns an <c>async void</c> implementation, unless a base class already has it.</summary>
    private static IMethodSymbol? FindNew(INamedTypeSymbol type, IMethodSymbol job)
    {
        var method = ImplementationOf(type, job);
        return
            method is not null
            && IsAsyncVoid(method)
            && !SymbolEqualityComparer.Default.Equals(method, job)
            && !SymbolEqualityComparer.Default.Equals(method, ImplementationOf(type.BaseType, job))
            ? method
            : null;
    }

    private static IMethodSymbol? ImplementationOf(INamedTypeSymbol? type, IMethodSymbol job)
    {
        if (type?.FindImplementationForInterfaceMember(job) is not IMethodSymbol mapped)
        {
            return null;
        }

        for (var at = type; at is not null; at = at.BaseType)
        {
            var last = at.GetMembers(mapped.Name)
                .OfType<IMethodSymbol>()
                .FirstOrDefault(one =>
                    BasesOf(one).Contains(mapped, SymbolEqualityComparer.Default)
                );
            if (last is not null)
            {
                return last;
            }
        }

        return mapped;
    }

    private static IEnumerable<IMethodSymbol> BasesOf(IMethodSymbol method)
    {
        for (var at = method.OverriddenMethod; at is not null; at = at.OverriddenMethod)
        {
            yield return at;
        }
    }

    private static bool IsAsyncVoid(IMethodSymbol method) =>
        method.ReturnsVoid
        && (
            (method.PartialImplementationPart ?? method).IsAsync
            || method.Find("System.Runtime.CompilerServices.AsyncStateMachineAttribute") is not null
        );

    private static bool IsEntry(IMethodSymbol method) =>
        Names.TriggerAttributes.Append(Names.Job).Any(name => method.Find(name) is not null);

    private static void Report(
        SymbolAnalysisContext context,
        IMethodSymbol method,
        IMethodSymbol entry
    )
    {
        var isOwn = SymbolEqualityComparer.Default.Equals(method.ContainingType, context.Symbol);
        context.ReportDiagnostic(
            Diagnostic.Create(
                Rules.AsyncVoidImplementation,
                (isOwn ? method : context.Symbol).Locations[0],
                $"{method.ContainingType.Name}.{entry.Name}",
                $"{entry.ContainingType.Name}.{entry.Name}"
            )
        );
    }
}
