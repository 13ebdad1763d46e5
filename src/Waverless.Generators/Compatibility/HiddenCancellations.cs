using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Workflows;

namespace Waverless.Generators.Compatibility;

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
            ICatchClauseOperation { Parent: ITryOperation block } clause
                when Swallows(clause, block, isStrict)
                    && IsFollowed(clause, block, code, isStrict) => Diagnostic.Create(
                Rules.HiddenCancellation,
                clause.Syntax.GetFirstToken().GetLocation(),
                $"catch only 'StepFailedException', rethrow, or clean up in '{flow}.Compensable'"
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

    private static bool Swallows(
        ICatchClauseOperation clause,
        ITryOperation block,
        bool isStrict
    ) =>
        (
            clause.ExceptionType.FullName() is "System.Exception" or "System.Object"
                ? !block.Catches.Any(one =>
                    one.ExceptionType.Name == nameof(OperationCanceledException)
                )
                : isStrict && clause.ExceptionType.Name == nameof(OperationCanceledException)
        )
        && (clause.Filter is null || (isStrict && !Discriminates(clause.Filter, clause)))
        && block.Body.OwnOperations().Any(AwaitsWork)
        && !clause.Handler.OwnOperations().Any(one => one is IThrowOperation);

    /// <summary>Returns whether a filter inspects the exception or a cancellation token.</summary>
    private static bool Discriminates(IOperation filter, ICatchClauseOperation clause) =>
        filter
            .DescendantsAndSelf()
            .Any(one =>
                one.Type?.Name is nameof(CancellationToken) or nameof(CancellationTokenSource)
                || (
                    one is ILocalReferenceOperation variable
                    && clause.Locals.Contains(variable.Local)
                )
            );

    private static bool IsFollowed(
        ICatchClauseOperation clause,
        ITryOperation block,
        WorkflowCode code,
        bool isStrict
    ) =>
        (
            !clause.Handler.OwnOperations().Any(one => one is IReturnOperation)
            && (isStrict ? Continues(block) : IsFollowedByEffects(block, orSteps: true))
        ) || (isStrict && !ChecksToken(block) && CallerContinues(block, code));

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
                && !call.TargetMethod.IsContextMember()
            );

    /// <summary>Returns whether effects can follow, in a function that never checks the token.</summary>
    private static bool IsFollowedByEffects(IOperation place, bool orSteps) =>
        After(place)
            .TakeWhile(one => orSteps || one is not IAwaitOperation)
            .Any(one =>
                one.CallsContext("Write", "StartDetached", "ContinueAsNew")
                || (
                    orSteps
                    && (
                        one.CallsContext("Step", "Call", "Compensable")
                        || (one.PassesContext() && !NewWork.BeginsOnlyCleanup(one))
                    )
                )
            ) && !ChecksToken(place);

    /// <summary>Returns whether an await or effect can follow in the same function.</summary>
    private static bool Continues(IOperation place) =>
        IsFollowedByEffects(place, orSteps: true)
        || (!ChecksToken(place) && After(place).Any(AwaitsWork));

    /// <remarks>The callers in other types are unknown, and count as continuing.</remarks>
    private static bool CallerContinues(IOperation place, WorkflowCode code)
    {
        var function = place.SemanticModel!.GetEnclosingSymbol(place.Syntax.SpanStart);
        return (
                function
                    is IMethodSymbol
                    {
                        MethodKind: MethodKind.Ordinary,
                        DeclaredAccessibility: not Accessibility.Private
                    }
                && !function
                    .GetAttributes()
                    .Any(one => one.AttributeClass?.Name == "WorkflowAttribute")
            )
            || code.InWorkflows.Any(one =>
                one.Operation is IInvocationOperation call
                && SymbolEqualityComparer.Default.Equals(
                    call.TargetMethod.OriginalDefinition,
                    function
                )
                && Continues(call)
            );
    }

    private static bool AwaitsWork(IOperation operation) =>
        operation is IAwaitOperation wait && !NewWork.BeginsOnlyCleanup(wait.Operation);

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
