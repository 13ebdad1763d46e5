using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds steps for which the trial replays of a cancelled workflow can decide wrongly.</summary>
internal static class UnrecognizedCleanup
{
    /// <summary>Number of earlier steps at which a trial throws.</summary>
    private const int CausesMax = 8;

    /// <summary>Returns what a cancellation can do to a step, and the fix. Null for a safe step.</summary>
    public static string? FindProblem(IInvocationOperation step, string flow)
    {
        var cleanup = step.Ancestors()
            .FirstOrDefault(one => (one.Parent as ITryOperation)?.Finally == one);
        if (cleanup?.Parent is not ITryOperation block)
        {
            return FollowsCatchWithItsName(step)
                ? "run this step, because a 'catch' block has a step with the same name; rename that step, "
                    + $"or move it to '{flow}.OnFailure'"
                : null;
        }

        var tail = TailOf(block.Body)
            .Concat(block.Catches)
            .SelectMany(Symbols.OwnOperations)
            .ToList();
        var around = step.Ancestors().TakeWhile(one => one != cleanup).ToList();
        var earlier = cleanup
            .OwnOperations()
            .Where(one => one.Syntax.Span.End <= step.Syntax.SpanStart);
        if (tail.Exists(HidesException))
        {
            return $"skip this step after 'WhenAny'; use '{flow}.Race', or await the task that it returns";
        }

        if (
            around
                .Select(SelectorOf)
                .Concat(
                    step.PassesContext()
                        ? step.Arguments.AsEnumerable<IOperation?>()
                        : [NameOf(step)]
                )
                .SelectMany(selector => selector?.OwnOperations() ?? [])
                .FirstOrDefault(use => tail.Exists(write => Selects(write, use, step, block))) is
            { } variable
        )
        {
            return $"skip this step, because the outcome of the 'try' block changes '{variable.Syntax}'; "
                + "always run one step with a fixed name, and decide inside it";
        }

        return
            earlier.Count(one => one is IAwaitOperation) >= CausesMax
            || around.SkipWhile(one => one is not IAwaitOperation).Any(one => one is ILoopOperation)
            ? $"skip the rest of a 'finally' block after {CausesMax} steps; use 'Task.WhenAll', or one step"
            : null;
    }

    /// <summary>Returns the statements after which a block can end without a further wait.</summary>
    private static IEnumerable<IOperation> TailOf(IBlockOperation body)
    {
        var last = body
            .Operations.TakeWhile(one =>
                !one.OwnOperations()
                    .Any(exit => exit is IReturnOperation or IThrowOperation or IBranchOperation)
            )
            .LastOrDefault(one =>
                one is IExpressionStatementOperation or IVariableDeclarationGroupOperation
                && one.OwnOperations().Any(part => part is IAwaitOperation)
            );
        return body.Operations.SkipWhile(one => last is not null && one != last);
    }

    private static bool HidesException(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod.Name: "WhenAny" }
        && operation.Ancestors().Count(one => one is IAwaitOperation) < 2;

    private static IOperation? SelectorOf(IOperation operation) =>
        operation switch
        {
            IConditionalOperation choice => choice.Condition,
            ISwitchOperation choice => choice.Value,
            ISwitchExpressionOperation choice => choice.Value,
            IForEachLoopOperation loop => loop.Collection,
            _ => null,
        };

    /// <summary>Returns whether a write can select a step that an exception would not select.</summary>
    private static bool Selects(
        IOperation write,
        IOperation use,
        IOperation step,
        ITryOperation block
    )
    {
        var target = write switch
        {
            IAssignmentOperation assignment => assignment.Target,
            IIncrementOrDecrementOperation change => change.Target,
            IInvocationOperation { Parent: IExpressionStatementOperation } call => call.Instance,
            _ => null,
        };
        if (
            VariableOf(use) is not { } variable
            || use.Type.IsContext()
            || target
                ?.OwnOperations()
                .Any(one => SymbolEqualityComparer.Default.Equals(VariableOf(one), variable))
                != true
        )
        {
            return false;
        }

        // The step in "if (!isDone)" is on the path of the exception.
        var condition = use.Parent is IUnaryOperation { OperatorKind: UnaryOperatorKind.Not }
            ? use.Parent
            : use;
        if (
            condition.Parent is not IConditionalOperation choice
            || !step.Ancestors().Contains(choice)
            || (write as ISimpleAssignmentOperation)?.Value.ConstantValue.Value is not bool written
        )
        {
            return true;
        }

        var needed = choice.WhenTrue.Syntax.Contains(step.Syntax) == (condition == use);
        return needed == (block.Body.Syntax.Contains(write.Syntax) ? written : !written);
    }

    private static ISymbol? VariableOf(IOperation operation) =>
        operation switch
        {
            ILocalReferenceOperation use => use.Local,
            IParameterReferenceOperation use => use.Parameter,
            IMemberReferenceOperation { Instance: IInstanceReferenceOperation } use => use.Member,
            _ => null,
        };

    private static IOperation? NameOf(IOperation step) =>
        step.CallsContext("Step", "Call")
            ? ((IInvocationOperation)step)
                .Arguments.FirstOrDefault(one => one.Parameter?.Ordinal == 0)
                ?.Value
            : null;

    private static bool FollowsCatchWithItsName(IOperation step) =>
        NameOf(step)?.Syntax is { } name
        && !step.Ancestors().Any(one => one is ICatchClauseOperation)
        && step.Body()
            .OwnOperations()
            .OfType<ICatchClauseOperation>()
            .Where(clause =>
                clause.Syntax.Span.End <= step.Syntax.SpanStart
                && clause.ExceptionType.Name
                    is "Object"
                        or "Exception"
                        or "OperationCanceledException"
            )
            .SelectMany(Symbols.OwnOperations)
            .Any(one => NameOf(one)?.Syntax.ToString() == name.ToString());
}
