using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds values, steps and events that a workflow loses.</summary>
internal static class LostState
{
    /// <summary>Reports a step that assigns a variable or parameter of the workflow's code.</summary>
    public static Diagnostic? CheckInStep(IOperation operation, WorkflowCode code)
    {
        var target = operation switch
        {
            IAssignmentOperation assignment => assignment.Target,
            IIncrementOrDecrementOperation change => change.Target,
            IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument =>
                argument.Value,
            _ => null,
        };
        var variable = VariablesOf(target)
            .FirstOrDefault(one => code.IsWorkflow(one.ContainingSymbol));
        return variable is null
            ? null
            : Diagnostic.Create(Rules.StepAssigns, operation.Syntax.GetLocation(), variable.Name);
    }

    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation operation, string flow)
    {
        var place = operation.Syntax.GetLocation();
        if (
            operation is IFieldReferenceOperation
            {
                Field: { IsStatic: true, IsReadOnly: false, IsConst: false } field
            }
        )
        {
            return Diagnostic.Create(Rules.WorkflowStatic, place, field.Name, flow);
        }

        if (
            operation is not IInvocationOperation call
            || !call.TargetMethod.ContainingType.IsContext()
        )
        {
            return null;
        }

        var use = call.Ancestors().FirstOrDefault(one => one is not IConversionOperation);
        return call.TargetMethod.Name switch
        {
            "Step"
                when use
                    is IExpressionStatementOperation
                        or ISimpleAssignmentOperation { Target: IDiscardOperation } =>
                Diagnostic.Create(Rules.StepNotAwaited, place),
            "WaitForEvent" or "TryWaitForEvent" when IsInWhenAny(call) => Diagnostic.Create(
                Rules.WaitInWhenAny,
                place,
                flow
            ),
            _ => null,
        };
    }

    /// <summary>Returns whether a task is passed to <c>WhenAny</c>, directly or through a variable.</summary>
    private static bool IsInWhenAny(IOperation task)
    {
        if (task.Ancestors().OfType<IInvocationOperation>().FirstOrDefault() is { } call)
        {
            return call.TargetMethod.Name == "WhenAny";
        }

        // A variable that a loop passes to WhenAny again keeps its event for the next round.
        return task.Parent?.Parent is IVariableDeclaratorOperation { Symbol: var variable } declared
            && declared
                .Ancestors()
                .OfType<IBlockOperation>()
                .Take(1)
                .SelectMany(block => block.Descendants())
                .OfType<ILocalReferenceOperation>()
                .Any(use =>
                    SymbolEqualityComparer.Default.Equals(use.Local, variable)
                    && !use.Ancestors()
                        .Any(one =>
                            one is ILoopOperation && !one.Syntax.Span.Contains(task.Syntax.Span)
                        )
                    && use.Ancestors()
                        .OfType<IInvocationOperation>()
                        .FirstOrDefault()
                        ?.TargetMethod.Name == "WhenAny"
                );
    }

    private static IEnumerable<ISymbol> VariablesOf(IOperation? target) =>
        target switch
        {
            ILocalReferenceOperation local => [local.Local],
            IParameterReferenceOperation parameter => [parameter.Parameter],
            IMemberReferenceOperation member => VariablesOf(member.Instance),
            IArrayElementReferenceOperation element => VariablesOf(element.ArrayReference),
            ITupleOperation tuple => tuple.Elements.SelectMany(VariablesOf),
            _ => [],
        };
}
