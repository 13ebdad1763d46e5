using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Describes what a <c>catch</c> block does with a cancellation.</summary>
internal static class CancellationHandlers
{
    public static bool CanReceiveCancellation(this ICatchClauseOperation clause) =>
        clause.Parent is ITryOperation block
        && ExceptionPath.Cancellation.Enters(clause) != false
        && block
            .Catches.TakeWhile(one => one != clause)
            .All(one => ExceptionPath.Cancellation.Enters(one) != true)
        && block.Body.OwnOperations().Any(CanThrowCancellation);

    /// <summary>Returns whether a failure can lead to an operation in a handler.</summary>
    public static bool RunsAfterFailure(this ICatchClauseOperation clause, IOperation operation) =>
        ExceptionPath.Failures.Any(path =>
            path.Enters(clause) != false && path.Reaches(operation, clause)
        );

    /// <summary>Returns whether work in a handler can be a retry, or other normal work.</summary>
    public static bool CanRetry(this ICatchClauseOperation clause, IOperation work)
    {
        var block = (ITryOperation)clause.Parent!;
        if (RepeatsCall(clause, block))
        {
            return true;
        }

        if (clause.AlwaysThrows())
        {
            return block
                .Ancestors()
                .SkipWhile(one => one is not ITryOperation { Catches.IsEmpty: false })
                .Any(one => one is ILoopOperation);
        }

        return clause.RunsAfterFailure(work)
            || block.Body.OwnOperations().Any(IsOwnToken)
            || ContinuesLoop(clause, work);
    }

    /// <summary>Returns whether a filter against the cancellation could disable clean-up.</summary>
    public static bool HasCleanup(this ICatchClauseOperation clause) =>
        clause.AlwaysThrows()
        || clause
            .Handler.OwnOperations()
            .Any(one =>
                NewWork.BeginsOnlyCleanup(one)
                || (!clause.RunsAfterFailure(one) && NewWork.Begins(one, orDelegates: true))
            );

    private static bool AlwaysThrows(this ICatchClauseOperation clause) =>
        clause.SemanticModel!.AnalyzeControlFlow(clause.Handler.Syntax)
            is { EndPointIsReachable: false, ExitPoints.IsEmpty: true }
        && clause.Handler.Operations is not [.., ILoopOperation];

    private static bool ContinuesLoop(ICatchClauseOperation clause, IOperation work) =>
        clause.Ancestors().Any(one => one is ILoopOperation)
        && (
            clause
                .Handler.OwnOperations()
                .Any(one => one is IBranchOperation { BranchKind: BranchKind.Continue })
            || !work.Ancestors()
                .TakeWhile(one => one != clause)
                .Any(one =>
                    one
                        is IBlockOperation
                        {
                            Operations: [
                                ..,
                                IThrowOperation
                                or IReturnOperation
                                or IBranchOperation,
                            ]
                        }
                )
        );

    /// <summary>Returns whether a handler repeats work of its <c>try</c> block, or recurses.</summary>
    private static bool RepeatsCall(ICatchClauseOperation clause, ITryOperation block) =>
        clause
            .Handler.OwnOperations()
            .OfType<IInvocationOperation>()
            .Where(call => call.Type.IsAwaitable())
            .Any(call =>
                call.TargetMethod.DeclaringSyntaxReferences.Any(code =>
                    code.GetSyntax().Contains(call.Syntax)
                )
                || block
                    .Body.OwnOperations()
                    .Any(one => one.Syntax.IsEquivalentTo(call.Syntax, topLevel: false))
            );

    private static bool IsOwnToken(IOperation operation) =>
        operation is IArgumentOperation { ArgumentKind: ArgumentKind.Explicit, Value: var value }
        && value.Type.Is("System.Threading.CancellationToken")
        && !ExceptionPath.IsWorkflowToken(value);

    private static bool CanThrowCancellation(IOperation operation) =>
        operation switch
        {
            IAwaitOperation wait => !wait.Operation.CallsContext("Cleanup"),
            IForEachLoopOperation loop => loop.IsAsynchronous,
            IInvocationOperation { TargetMethod.Name: "ThrowIfCancellationRequested" } => true,
            _ => NewWork.Begins(operation, orDelegates: true),
        };
}
