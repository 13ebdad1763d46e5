using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds code that continues with further steps after its workflow was cancelled.</summary>
/// <remarks>A cancellation throws only once, so that the workflow can run steps to clean up.</remarks>
internal static class HiddenCancellations
{
    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public static Diagnostic? Check(
        IOperation operation,
        string flow,
        WorkflowCode code,
        bool isStrict
    ) =>
        operation switch
        {
            ICatchClauseOperation { Filter: null, Parent: ITryOperation block } clause
                when (
                    CatchesAll(clause, block)
                    || (
                        isStrict
                        && clause.ExceptionType.Name == nameof(OperationCanceledException)
                        && Swallows(clause, block)
                    )
                )
                    && (
                        IsFollowedByEffects(block, orSteps: true)
                        || (isStrict && Continues(block, code))
                    ) => Diagnostic.Create(
                Rules.HiddenCancellation,
                clause.Syntax.GetFirstToken().GetLocation(),
                $"catch only 'StepFailedException', rethrow, or clean up in '{flow}.OnFailure'"
            ),
            IAwaitOperation
            {
                Operation: IInvocationOperation { TargetMethod.Name: "WhenAny" } call
            } winner
                when IsOnlyCompared(winner)
                    && HasOwnBranch(call, code) is var orSteps
                    && (orSteps || !isStrict)
                    && IsFollowedByEffects(winner, orSteps) => Diagnostic.Create(
                Rules.HiddenCancellation,
                call.Syntax.GetLocation(),
                $"use '{flow}.Race', or await the task that 'WhenAny' returns"
            ),
            _ => null,
        };

    private static bool CatchesAll(ICatchClauseOperation clause, ITryOperation block) =>
        clause.ExceptionType.FullName() is "System.Exception" or "System.Object"
        && !block.Catches.Any(one => one.ExceptionType.Name == nameof(OperationCanceledException))
        && Swallows(clause, block);

    private static bool Swallows(ICatchClauseOperation clause, ITryOperation block) =>
        block.Body.OwnOperations().Any(one => one is IAwaitOperation)
        && !clause.Handler.OwnOperations().Any(one => one is IThrowOperation or IReturnOperation);

    private static bool IsOnlyCompared(IAwaitOperation winner) =>
        (winner.UsesOfVariable() ?? [winner]).All(use =>
            use.Ancestors().FirstOrDefault(one => one is not IConversionOperation)
                is IBinaryOperation
                    or IExpressionStatementOperation
        );

    /// <summary>
    /// Returns whether a method receives the cancellation. Otherwise, the node cancels the next step.
    /// </summary>
    private static bool HasOwnBranch(IInvocationOperation whenAny, WorkflowCode code) =>
        whenAny
            .OwnOperations()
            .Skip(1)
            .Select(code.OriginOf)
            .Any(one =>
                one is IInvocationOperation call
                && call.Type.IsAwaitable()
                && !call.TargetMethod.ContainingType.IsContext()
            );

    /// <summary>Returns whether effects can follow, in a function that never checks the token.</summary>
    private static bool IsFollowedByEffects(IOperation place, bool orSteps) =>
        After(place)
            .TakeWhile(one => orSteps || one is not IAwaitOperation)
            .Any(one =>
                one.CallsContext("Write", "StartDetached", "ContinueAsNew")
                || (orSteps && (one.CallsContext("Step", "Call") || one.PassesContext()))
            ) && !ChecksToken(place);

    /// <summary>Returns whether an await or effect can follow in the function, or in its caller.</summary>
    private static bool Continues(IOperation place, WorkflowCode code)
    {
        var function = place.SemanticModel!.GetEnclosingSymbol(place.Syntax.SpanStart);
        return !ChecksToken(place)
            && code.InWorkflows.Select(one => one.Operation)
                .Where(one =>
                    one is IInvocationOperation call
                    && SymbolEqualityComparer.Default.Equals(
                        call.TargetMethod.OriginalDefinition,
                        function
                    )
                )
                .Append(place)
                .Any(one =>
                    IsFollowedByEffects(one, orSteps: true)
                    || (!ChecksToken(one) && After(one).Any(next => next is IAwaitOperation))
                );
    }

    private static IEnumerable<IOperation> After(IOperation place)
    {
        var from =
            place.Ancestors().OfType<ILoopOperation>().LastOrDefault()?.Syntax.SpanStart
            ?? place.Syntax.Span.End;
        return place
            .Body()
            .OwnOperations()
            .Where(one => one.Syntax.SpanStart >= from && one != place);
    }

    private static bool ChecksToken(IOperation place) =>
        place
            .Body()
            .OwnOperations()
            .Any(one =>
                MemberUse.Of(one)?.Member.Name
                    is "ThrowIfCancellationRequested"
                        or "IsCancellationRequested"
            );
}
