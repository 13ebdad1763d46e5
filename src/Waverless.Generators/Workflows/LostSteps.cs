using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds steps that may not run, or that run later than their code suggests.</summary>
internal static class LostSteps
{
    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation operation, string flow, bool isStrict)
    {
        var isStep = operation.CallsContext("Step");
        var runsSteps = isStep || operation.PassesContext();
        if (runsSteps && IsDiscarded(operation))
        {
            return Diagnostic.Create(Rules.StepNotAwaited, operation.Syntax.GetLocation());
        }

        if (isStep && FindLoopVariable((IInvocationOperation)operation) is { Syntax: var variable })
        {
            return Diagnostic.Create(Rules.LoopVariableInStep, variable.GetLocation(), variable);
        }

        return !isStrict && (runsSteps || operation.CallsContext("Call")) && CanBeSkipped(operation)
            ? Diagnostic.Create(
                Rules.SkippedCleanup,
                operation.Syntax.GetLocation(),
                "skip this step without the defaults of 1.2; set them (in a library, the build property "
                    + "WaverlessHostHasDefaults), or run the step after the 'try' block or the race, and in "
                    + $"'{flow}.OnFailure'"
            )
            : null;
    }

    private static bool IsDiscarded(IOperation task) =>
        task.Ancestors().FirstOrDefault(one => one is not IConversionOperation)
            is IExpressionStatementOperation
                or ISimpleAssignmentOperation { Target: IDiscardOperation }
        || task.UsesOfVariable()?.Any() == false
        || task.Body().Parent?.DeclaredFunction() is { IsAsync: true, ReturnsVoid: true };

    /// <summary>Finds a step's use of the variable of a loop that does not await the step.</summary>
    private static IOperation? FindLoopVariable(IInvocationOperation step) =>
        (
            from loop in step.Ancestors().OfType<IForLoopOperation>()
            where
                !loop
                    .Body.OwnOperations()
                    .Any(one =>
                        one is IAwaitOperation or IReturnOperation
                        && one.Syntax.Span.End >= step.Syntax.Span.End
                    )
            from variable in loop.Locals
            from code in step.Arguments.Where(argument =>
                argument.Value is IDelegateCreationOperation { Target: IAnonymousFunctionOperation }
            )
            from use in code.UsesOf(variable)
            select use
        ).FirstOrDefault();

    private static bool CanBeSkipped(IOperation step) =>
        step.Ancestors()
            .Any(one =>
                one.Parent is ITryOperation block
                && block.Finally == one
                && (step.ReceiverOfLambda().CallsContext("Race") || EndsWithCall(block.Body))
            );

    // A running call may finish, so the next step receives the cancellation.
    private static bool EndsWithCall(IOperation block) =>
        block
            .OwnOperations()
            .LastOrDefault(one =>
                one.Type.IsAwaitable() && MemberUse.Of(one) is { IsRecorded: true }
            )
            .CallsContext("Call");
}
