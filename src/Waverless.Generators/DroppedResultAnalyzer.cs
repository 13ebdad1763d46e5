using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;
using Waverless.Generators.Reading.Entities;

namespace Waverless.Generators;

/// <summary>Reports writes whose refusal would go unnoticed.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class DroppedResultAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.DroppedResult, Rules.DroppedWithoutDefaults);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(static start =>
        {
            var lacksDefaults = new Lazy<bool>(() =>
                HostDefaults.Find(start.Compilation, start.Options, "ThrowOnRefusedWrites") == false
            );
            start.RegisterOperationAction(one => Check(one, lacksDefaults), OperationKind.Await);
        });
    }

    private static void Check(OperationAnalysisContext context, Lazy<bool> lacksDefaults)
    {
        if (
            context.Operation
            is not IAwaitOperation
            {
                Parent: IExpressionStatementOperation,
                Type.Name: "CommitResult",
                Operation: var task
            }
        )
        {
            return;
        }

        while (
            task
                is IInvocationOperation
                {
                    TargetMethod.Name: "ConfigureAwait" or "AsTask",
                    Instance: { } inner
                }
        )
        {
            task = inner;
        }

        if (
            task
            is not IInvocationOperation
            {
                TargetMethod: { ContainingAssembly.Name: "Waverless.Core" } method
            } call
        )
        {
            return;
        }

        // A function's context throws for everything except a condition that is not met.
        var rule = (method.ContainingType.Name, method.Name) switch
        {
            ("FunctionContext" or "IInvocationHost", _) => AddsCondition(call)
                ? Rules.DroppedResult
                : null,
            (_, "CommitAsync" or "TrySaveAsync" or "TryAddAsync" or "TryUpdateAsync") =>
                Rules.DroppedResult,
            (_, "EnsureCommittedAsync") or ("FunctionContextEntityExtensions", "DeleteAsync") =>
                null,
            ("FunctionContextEntityExtensions", "SaveAsync")
                when !CanBeDuplicate(method.TypeArguments[0]) => null,
            _ => lacksDefaults.Value ? Rules.DroppedWithoutDefaults : null,
        };
        if (rule is not null)
        {
            context.ReportDiagnostic(
                Diagnostic.Create(rule, call.Syntax.GetLocation(), method.Name)
            );
        }
    }

    /// <summary>Returns whether the method or lambda around a call adds a condition to a batch.</summary>
    private static bool AddsCondition(IOperation code) =>
        code is not (IAnonymousFunctionOperation or ILocalFunctionOperation)
        && code.Parent is { } parent
            ? AddsCondition(parent)
            : code.Descendants()
                .Any(one =>
                    one
                        is IInvocationOperation
                        {
                            TargetMethod: { ContainingType.Name: "KvBatch", Name: var name }
                        }
                    && name.StartsWith("Require", StringComparison.Ordinal)
                );

    private static bool CanBeDuplicate(ITypeSymbol entity) =>
        entity.Find(Names.Entity) is null
        || IndexReader
            .BasesOf(entity)
            .Prepend(entity)
            .SelectMany(type => ((ITypeSymbol)type).GetMembers().Add(type))
            .SelectMany(symbol => symbol.GetAttributes())
            .Any(one => one.Is(Names.Index) && IndexReader.IsSet(one, "IsUnique"));
}
