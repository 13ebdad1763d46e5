using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds writes and equally named steps in each branch of a series.</summary>
/// <remarks>
/// The task of an asynchronous branch hides a bug while the other branches record their steps. After the fix,
/// only their names keep a replay from giving their results to the corrected branch.
/// </remarks>
internal static class ParallelSteps
{
    /// <summary>Reports a mistake in code outside of steps. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation operation, WorkflowCode code) =>
        NameOf(operation) is { } name && IsInSeries(operation, hidesBugs: false, code, [])
            ? Diagnostic.Create(Rules.AmbiguousStep, operation.Syntax.GetLocation(), name)
            : null;

    /// <summary>Returns the constant name of a step, or the method of a write. Otherwise null.</summary>
    private static string? NameOf(IOperation operation) =>
        operation switch
        {
            IInvocationOperation write when write.CallsContext("Write", "StartDetached") => write
                .TargetMethod
                .Name,
            IInvocationOperation step when step.CallsContext("Step") =>
                step.Arguments.FirstOrDefault(one =>
                    one.Parameter?.Name == "name"
                )?.Value.ConstantValue.Value as string,
            _ => null,
        };

    private static bool IsInSeries(
        IOperation use,
        bool hidesBugs,
        WorkflowCode code,
        HashSet<(IOperation, bool)> seen
    )
    {
        // Compensations run one after the other.
        if (use.Ancestors().Any(Symbols.IsCompensation))
        {
            return false;
        }

        var outer = use.Ancestors()
            .FirstOrDefault(one =>
                one
                    is not (
                        IConversionOperation
                        or IDelegateCreationOperation
                        or IArgumentOperation
                        or IVariableInitializerOperation
                    )
            );
        // Compensable is an asynchronous method, so its task hides a bug in the work.
        if (outer.CallsContext("Compensable"))
        {
            return IsInSeries(outer!, hidesBugs: true, code, seen);
        }

        if (hidesBugs && CollectsTasks(outer, use))
        {
            return true;
        }

        var target = outer
            is IVariableDeclaratorOperation
            {
                Symbol: { Type.TypeKind: TypeKind.Delegate } variable
            }
            ? variable
            : code.FunctionOf(use);
        var isHidden =
            target is IMethodSymbol { IsAsync: true }
            || (hidesBugs && !outer.CallsContext("HoldOnBug"));
        return seen.Add((use, isHidden))
            && code.UsesOf(target).Any(one => IsInSeries(one, isHidden, code, seen));
    }

    /// <summary>Returns whether an operation is like <c>Select</c>, or like <c>Add</c> in a loop.</summary>
    private static bool CollectsTasks(IOperation? outer, IOperation use) =>
        use is IInvocationOperation
            ? outer
                is IInvocationOperation { TargetMethod.ReturnsVoid: true }
                    or IAssignmentOperation
                    {
                        Target: IArrayElementReferenceOperation
                            or IPropertyReferenceOperation { Property.IsIndexer: true }
                    }
                && outer.Ancestors().Any(one => one is ILoopOperation)
            : outer is IInvocationOperation { Type: var type }
                && type.HasTasks()
                && !type.IsAwaitable();
}
