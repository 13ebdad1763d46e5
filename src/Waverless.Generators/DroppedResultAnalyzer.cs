using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators;

/// <summary>Reports writes whose refusal would go unnoticed.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class DroppedResultAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.DroppedResult);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(Check, OperationKind.Await);
    }

    private static void Check(OperationAnalysisContext context)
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
        var canBeRefusal = method.ContainingType.Name is "FunctionContext" or "IInvocationHost"
            ? AddsCondition(call)
            : method.Name is "CommitAsync" or "TrySaveAsync" or "TryAddAsync" or "TryUpdateAsync";
        if (canBeRefusal)
        {
            context.ReportDiagnostic(
                Diagnostic.Create(Rules.DroppedResult, call.Syntax.GetLocation(), method.Name)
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
}
