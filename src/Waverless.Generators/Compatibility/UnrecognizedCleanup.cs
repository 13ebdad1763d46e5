using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Workflows;

namespace Waverless.Generators.Compatibility;

/// <summary>Finds steps that trial replays can misjudge. Native AOT has only these replays.</summary>
internal static class UnrecognizedCleanup
{
    /// <summary>Number of earlier steps at which a trial throws.</summary>
    private const int CausesMax = 8;

    private const string DecideInside =
        "always run one step with a fixed name, and decide inside it";

    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    /// <remarks>With IL, trials decide only behind a semaphore, and among several handlers.</remarks>
    public static Diagnostic? Check(IOperation operation, string flow) =>
        Report(
            operation,
            RethrowingClauseOf(operation) is { Parent: ITryOperation { Catches.Length: > 1 } }
                && operation.Ancestors().OfType<IAwaitOperation>().FirstOrDefault()
                    is { Parent: not IExpressionStatementOperation }
                && BeginsSteps(operation)
                    ? $"skip clean-up that uses a result in one of several 'catch' blocks; "
                        + $"move it to '{flow}.Compensable'"
                : operation.Ancestors().Any(IsFinally)
                && CalleeOf(operation) is { } callee
                && AwaitsSemaphore(callee, [])
                && (
                    FindTrialProblem(operation, flow) is not null
                    || callee.OwnOperations().Any(IsWait)
                )
                    ? "skip this clean-up behind a semaphore; await the semaphore in the block itself, "
                        + $"or use '{flow}.Compensable'"
                : IsAwaitedAfterFinally(operation)
                    ? "skip this step, because it is awaited after its 'finally' block; await it in the block"
                : null
        );

    /// <summary>Like <see cref="Check"/>, for a native program.</summary>
    public static Diagnostic? CheckNative(IOperation operation, string flow) =>
        Report(
            operation,
            RethrowingClauseOf(operation)
                    is { ExceptionType.Name: not nameof(OperationCanceledException) }
                && (IsWait(operation) || BeginsSteps(operation))
                    ? $"stop a 'catch' block that has begun; move this step to '{flow}.Compensable'"
                : IsWait(operation)
                && operation.Ancestors().Any(IsFinally)
                && operation.ReceiverOfLambda().CallsContext("Race")
                    ? "end this wait early; put the 'try' block around the race"
                : FindTrialProblem(operation, flow)
        );

    private static Diagnostic? Report(IOperation step, string? problem) =>
        problem is null
            ? null
            : Diagnostic.Create(Rules.SkippedCleanup, step.Syntax.GetLocation(), problem);

    private static bool IsFinally(IOperation block) =>
        (block.Parent as ITryOperation)?.Finally == block;

    private static bool IsAwaitedAfterFinally(IOperation step) =>
        step
            is IInvocationOperation
            {
                Parent: not (
                    IExpressionStatementOperation
                    or IAssignmentOperation { Target: IDiscardOperation }
                )
            }
        && step.Ancestors().LastOrDefault(IsFinally) is { } block
        && !block
            .OwnOperations()
            .Any(one => one is IAwaitOperation && one.Syntax.Span.End >= step.Syntax.Span.End)
        && BeginsSteps(step);

    private static bool IsWait(IOperation operation) =>
        operation.CallsContext("Sleep", "SleepUntil", "WaitForEvent", "TryWaitForEvent");

    private static bool BeginsSteps(IOperation call) =>
        NameOf(call) is not null
        || call.CallsContext("Compensable")
        || call.PassesContext()
        || (CalleeOf(call) is { } callee && CountSteps(callee, []) > 0);

    private static ICatchClauseOperation? RethrowingClauseOf(IOperation operation) =>
        (operation as IInvocationOperation)
            ?.Ancestors()
            .OfType<ICatchClauseOperation>()
            .FirstOrDefault(clause =>
                clause
                    .Handler.OwnOperations()
                    .Any(one => one is IThrowOperation { Exception: null })
            );

    private static bool AwaitsSemaphore(IOperation code, HashSet<SyntaxNode> seen) =>
        seen.Add(code.Syntax)
        && code.OwnOperations()
            .Any(one =>
                one
                    is IInvocationOperation
                    {
                        TargetMethod: { Name: "WaitAsync", ContainingType.Name: "SemaphoreSlim" }
                    }
                || (CalleeOf(one) is { } callee && AwaitsSemaphore(callee, seen))
            );

    private static string? FindTrialProblem(IOperation operation, string flow) =>
        operation switch
        {
            IInvocationOperation call when BeginsSteps(call) => FindProblem(call, flow),
            _ => DisposalOf(operation) is { } code ? FindProblem(operation, code, flow) : null,
        };

    /// <summary>Returns what a cancellation can do to the disposal of a resource, and the fix.</summary>
    private static string? FindProblem(IOperation resource, IOperation disposal, string flow)
    {
        var statement = resource
            .Ancestors()
            .First(one => one is IUsingOperation or IUsingDeclarationOperation);
        var body = (statement as IUsingOperation)?.Body ?? statement.Parent!;
        var tail = (body is IBlockOperation block ? TailOf(block) : [body])
            .Where(one => one.Syntax.SpanStart >= resource.Syntax.Span.End)
            .SelectMany(Symbols.OwnOperations)
            .ToList();
        return
            resource is IVariableDeclaratorOperation { Symbol: var variable }
            && SelectorsIn(disposal, [])
                .Any(use => VariableOf(use) is not null && !use.Type.IsContext())
            && body.UsesOf(variable).Any(tail.Contains)
            ? $"skip a step in 'DisposeAsync', because the last result can change '{variable.Name}'; "
                + DecideInside
            : FindProblem(tail, CountSteps(disposal, []), flow);
    }

    private static string? FindProblem(List<IOperation> tail, int steps, string flow) =>
        steps > 0 && tail.Exists(HidesException)
            ? $"skip this step after 'WhenAny'; use '{flow}.Race', or await the task that it returns"
        : steps > CausesMax
            ? $"skip the rest of this clean-up after {CausesMax} steps; use 'Task.WhenAll', or one step"
        : null;

    /// <summary>Returns what a cancellation can do to a step, and the fix. Null for a safe step.</summary>
    private static string? FindProblem(IInvocationOperation step, string flow)
    {
        var cleanup = step.Ancestors().FirstOrDefault(IsFinally);
        if (cleanup?.Parent is not ITryOperation block)
        {
            return FollowsCatchWithItsName(step)
                ? "run this step, because a 'catch' block has a step with the same name; rename that step, "
                    + $"or move it to '{flow}.Compensable'"
                : null;
        }

        var tail = TailOf(block.Body)
            .Concat(block.Catches)
            .SelectMany(Symbols.OwnOperations)
            .ToList();
        var around = step.Ancestors().TakeWhile(one => one != cleanup).ToList();
        if (
            around
                .Select(SelectorOf)
                .Concat(NameOf(step) is { } name ? [name] : step.ChildOperations.AsEnumerable())
                .SelectMany(selector => selector?.OwnOperations() ?? [])
                .Concat(SelectorsIn(step, []))
                .FirstOrDefault(use => tail.Exists(write => Selects(write, use, step, block))) is
            { } variable
        )
        {
            return $"skip this step, because the outcome of the 'try' block changes '{variable.Syntax}'; "
                + DecideInside;
        }

        return FindProblem(tail, CountSteps(cleanup, [], step.Syntax.SpanStart), flow);
    }

    /// <summary>Counts the steps in code and its callees. A loop or recursion exceeds the limit.</summary>
    private static int CountSteps(
        IOperation code,
        Dictionary<SyntaxNode, int?> known,
        int end = int.MaxValue
    )
    {
        var (count, recurses) = (0, false);
        foreach (var one in code.OwnOperations().Where(one => one.Syntax.SpanStart <= end))
        {
            var steps =
                one.CallsContext("Step", "Call", "Compensable")
                || IsWait(one)
                || one.PassesContext()
                    ? 1
                    : 0;
            if (CalleeOf(one) is { } callee)
            {
                if (!known.TryGetValue(callee.Syntax, out var inner))
                {
                    known[callee.Syntax] = null;
                    known[callee.Syntax] = inner = CountSteps(callee, known);
                }

                (steps, recurses) = (Math.Max(steps, inner ?? 0), recurses || inner is null);
            }

            var repeats =
                one != code
                && one.Ancestors()
                    .TakeWhile(outer => outer != code)
                    .SkipWhile(outer => outer is not IAwaitOperation)
                    .Any(outer => outer is ILoopOperation);
            count += repeats ? steps * (CausesMax + 1) : steps;
        }

        return Math.Min(recurses ? count * (CausesMax + 1) : count, CausesMax + 1);
    }

    /// <summary>Returns the parts of the conditions and step names in code and its callees.</summary>
    private static IEnumerable<IOperation> SelectorsIn(IOperation code, HashSet<SyntaxNode> seen) =>
        code.OwnOperations()
            .SelectMany(one =>
                CalleeOf(one) is { } callee && seen.Add(callee.Syntax) ? SelectorsIn(callee, seen)
                : (SelectorOf(one) ?? NameOf(one)) is { } selector
                && CountSteps(one.Body(), []) > 0
                && !one.Ancestors().Any(outer => outer is IArgumentOperation)
                    ? selector.OwnOperations()
                : []
            );

    private static IOperation? CalleeOf(IOperation operation) =>
        operation is IInvocationOperation call && call.Type.IsAwaitable()
            ? CodeOf(call.TargetMethod, call)
            : DisposalOf(operation);

    /// <summary>Returns the code that disposes a resource of <c>await using</c>. Otherwise null.</summary>
    private static IOperation? DisposalOf(IOperation resource)
    {
        var type = resource switch
        {
            IVariableDeclaratorOperation
            {
                Parent.Parent.Parent: IUsingOperation { IsAsynchronous: true }
                    or IUsingDeclarationOperation { IsAsynchronous: true }
            } variable => variable.Initializer?.Value.WithoutConversions().Type,
            { Parent: IUsingOperation { IsAsynchronous: true } } => resource.Type,
            _ => null,
        };
        return
            type.WithBaseTypes()
                .SelectMany(one => one.GetMembers())
                .OfType<IMethodSymbol>()
                .FirstOrDefault(one =>
                    one.Name is "DisposeAsync" or "System.IAsyncDisposable.DisposeAsync"
                )
                is { } method
            ? CodeOf(method, resource)
            : null;
    }

    private static IOperation? CodeOf(IMethodSymbol method, IOperation caller) =>
        method.CodeIn(caller.SemanticModel!.Compilation) switch
        {
            ILocalFunctionOperation local => local.Body,
            var body => body,
        };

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
                .Arguments.FirstOrDefault(one => one.Parameter?.Name is "name" or "function")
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
