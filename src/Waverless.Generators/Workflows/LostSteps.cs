using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds steps that may not run, or that run later than their code suggests.</summary>
internal static class LostSteps
{
    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation operation)
    {
        var isStep = operation.CallsContext("Step");
        var runsSteps =
            isStep || operation.CallsContext("Compensable") || operation.PassesContext();
        if (runsSteps && IsDiscarded(operation))
        {
            return Rules.StepNotAwaited.At(operation, !IsBackgroundBranch(operation));
        }

        if (isStep && FindLoopVariable((IInvocationOperation)operation) is { Syntax: var variable })
        {
            return Diagnostic.Create(Rules.LoopVariableInStep, variable.GetLocation(), variable);
        }

        return null;
    }

    private static bool IsDiscarded(IOperation task) =>
        task.Ancestors().FirstOrDefault(one => one is not IConversionOperation)
            is IExpressionStatementOperation
                or ISimpleAssignmentOperation { Target: IDiscardOperation }
        || task.UsesOfVariable()?.Any() == false
        || task.Body().Parent?.DeclaredFunction() is { IsAsync: true, ReturnsVoid: true };

    /// <summary>Returns whether a method runs on purpose beside the work that follows its call.</summary>
    private static bool IsBackgroundBranch(IOperation task) =>
        task.PassesContext()
        && task.Parent is ISimpleAssignmentOperation { Target: IDiscardOperation }
        && task.Body()
            .OwnOperations()
            .Any(one => one is IAwaitOperation && one.Syntax.SpanStart > task.Syntax.Span.End);

    private static bool IsChanged(IOperation use) =>
        use.Parent
            is IIncrementOrDecrementOperation
                or IArgumentOperation { Parameter.RefKind: RefKind.Ref }
        || use.IsAssigned()
        || (use.Parent as IAssignmentOperation)?.Target == use;

    /// <summary>Finds a step's use of the variable of a loop that does not await the step.</summary>
    private static IOperation? FindLoopVariable(IInvocationOperation step) =>
        (
            from start in new[] { step, step.ReceiverOfLambda() }
            where start == step || start.CallsContext("Cleanup", "Compensable")
            from loop in start.Ancestors().OfType<IForLoopOperation>()
            where
                !loop
                    .Body.OwnOperations()
                    .Any(one =>
                        one
                            is IAwaitOperation
                                or IReturnOperation
                                or IBranchOperation { BranchKind: BranchKind.Break }
                        && one.Syntax.Span.End >= step.Syntax.Span.End
                    )
            from variable in loop.Locals
            where loop.UsesOf(variable).Any(IsChanged)
            from code in step.Arguments.Where(argument =>
                argument.Value is IDelegateCreationOperation { Target: IAnonymousFunctionOperation }
            )
            from use in code.UsesOf(variable)
            select use
        ).FirstOrDefault();
}
