using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Workflows;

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

    /// <summary>Returns whether the code around a call adds a condition to the batch of that call.</summary>
    private static bool AddsCondition(IInvocationOperation call)
    {
        var batch = call
            .Arguments.FirstOrDefault(one => one.Parameter?.Type.Name == "KvBatch")
            ?.Value;
        if (batch is null)
        {
            return false;
        }

        var variable = VariableOf(batch);
        return call.Root()
            .Descendants()
            .OfType<IInvocationOperation>()
            .Where(IsCondition)
            .Any(condition =>
                batch.Syntax.Span.Contains(condition.Syntax.Span)
                || (
                    variable is not null
                    && BatchesOf(condition).Contains(variable, SymbolEqualityComparer.Default)
                )
            );
    }

    private static bool IsCondition(IInvocationOperation call) =>
        call.TargetMethod.ContainingType?.Name == "KvBatch"
        && call.TargetMethod.Name.StartsWith("Require", StringComparison.Ordinal);

    /// <summary>Returns the variables that hold the batch of a condition.</summary>
    private static IEnumerable<ISymbol?> BatchesOf(IInvocationOperation condition) =>
        condition
            .Ancestors()
            .Select(one =>
                one switch
                {
                    IVariableDeclaratorOperation declared => declared.Symbol,
                    IAssignmentOperation assignment => VariableOf(assignment.Target),
                    _ => null,
                }
            )
            .Append(VariableOf(condition));

    /// <summary>Returns the variable at the start of a chain of calls. Null if there is none.</summary>
    private static ISymbol? VariableOf(IOperation? chain) =>
        chain switch
        {
            ILocalReferenceOperation local => local.Local,
            IParameterReferenceOperation parameter => parameter.Parameter,
            IMemberReferenceOperation member => member.Member,
            IInvocationOperation
            {
                TargetMethod.IsExtensionMethod: true,
                Arguments: [var first, ..]
            } => VariableOf(first.Value),
            IInvocationOperation call => VariableOf(call.Instance),
            _ => null,
        };
}
