using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds an <c>OnFailure</c> that is separated from the step whose result it uses.</summary>
internal sealed class LateCompensations
{
    private readonly List<IOperation> _before;
    private readonly List<IOperation> _steps;

    private LateCompensations(IOperation undo)
    {
        _before =
        [
            .. undo.Body()
                .OwnOperations()
                .Where(one => one is ILocalFunctionOperation || CanPrecede(one, undo)),
        ];
        _steps = [.. _before.Where(IsStep).OrderBy(one => one.Syntax.Span.End)];
    }

    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation operation, string flow) =>
        operation.CallsContext("OnFailure")
            ? new LateCompensations(operation).Report(operation, flow)
            : null;

    private Diagnostic? Report(IOperation undo, string flow)
    {
        var used = SourcesOf(undo);
        if (
            _steps is not [.., var last]
            || used.Exists(one => EndOf(one) > last.Syntax.SpanStart)
            || used.FindLast(one => !IsWait(one) && !HasCompensation(one)) is not { } earlier
        )
        {
            return null;
        }

        // The fix needs the location of the step, and must not change the order of compensations.
        var canMove = !_before.Exists(one =>
            one.Syntax.SpanStart > EndOf(earlier) && Compensates(one, [])
        );
        return Diagnostic.Create(
            Rules.LateCompensation,
            undo.Syntax.GetLocation(),
            canMove ? [earlier.Syntax.GetLocation()] : [],
            NameOf(earlier),
            NameOf(last),
            flow
        );
    }

    /// <summary>Returns the steps whose results reach code through variables, in source order.</summary>
    private List<IOperation> SourcesOf(IOperation code)
    {
        var seen = new HashSet<IOperation>();
        Visit(code);
        return _steps.FindAll(seen.Contains);

        void Visit(IOperation value)
        {
            if (seen.Add(value) && !_steps.Contains(value))
            {
                var assigned = SymbolOf(value) is { } symbol
                    ? _before.FindAll(one => Stores(one, symbol))
                    : [];
                foreach (var part in value.ChildOperations.Concat(assigned))
                {
                    Visit(part);
                }
            }
        }
    }

    /// <summary>Returns the position at which the code has a step's result.</summary>
    private int EndOf(IOperation step) =>
        step.Type.IsAwaitable() || step is IAnonymousFunctionOperation
            ? _before
                .Find(one =>
                    one is IAwaitOperation
                    && one.Syntax.Span.End >= step.Syntax.Span.End
                    && SourcesOf(one).Contains(step)
                )
                ?.Syntax.Span.End
                ?? int.MaxValue
            : step.Syntax.Span.End;

    private bool HasCompensation(IOperation step)
    {
        var end = EndOf(step);
        return Compensates(step, [])
            || _before
                .Find(one =>
                    one.Syntax.SpanStart >= end
                    && (_steps.Contains(one) || one.CallsContext("OnFailure"))
                )
                .CallsContext("OnFailure");
    }

    /// <summary>Returns whether code declares a compensation, also through helpers.</summary>
    private static bool Compensates(IOperation code, HashSet<SyntaxNode> seen) =>
        code.CallsContext("OnFailure", "Compensable")
        || (
            (
                code is IInvocationOperation call
                    ? call.TargetMethod.CodeIn(call.SemanticModel!.Compilation)
                    : code as IAnonymousFunctionOperation
            )
                is { } body
            && seen.Add(body.Syntax)
            && body.Descendants().Any(one => Compensates(one, seen))
        );

    /// <summary>Returns whether code runs a step, a call, a write or a wait.</summary>
    private static bool IsStep(IOperation operation) =>
        operation switch
        {
            IAnonymousFunctionOperation lambda => (
                NewWork.RunnerOf(lambda) is not null
                || lambda.Body.ReceiverOfLambda().CallsContext("Race", "Cleanup", "HoldOnBug")
            ) && lambda.Body.OwnOperations().Any(IsStep),
            _ => !operation.CallsContext("Race") && NewWork.Begins(operation, orDelegates: false),
        };

    private static bool IsWait(IOperation step) =>
        step is IAnonymousFunctionOperation lambda
            ? lambda.Body.OwnOperations().Where(IsStep).All(IsWait)
            : step.CallsContext("Sleep", "SleepUntil", "WaitForEvent", "TryWaitForEvent");

    /// <summary>Returns false for later code, other branches, and blocks that end with a jump.</summary>
    private static bool CanPrecede(IOperation operation, IOperation undo)
    {
        var at = operation;
        while (at.Parent is { } outer && !outer.Syntax.Contains(undo.Syntax))
        {
            if (
                outer is IBlockOperation
                {
                    Operations: [.., IReturnOperation or IThrowOperation or IBranchOperation]
                }
            )
            {
                return false;
            }

            at = outer;
        }

        return operation.Syntax.Span.End <= undo.Syntax.SpanStart
            && (
                at.Parent is not (IConditionalOperation or ISwitchOperation)
                || at == at.Parent.ChildOperations.First()
            );
    }

    /// <summary>Returns whether code stores a value in a variable, or declares a local function.</summary>
    private static bool Stores(IOperation operation, ISymbol variable)
    {
        return operation switch
        {
            IAssignmentOperation assignment => assignment
                .Target.DescendantsAndSelf()
                .Any(IsVariable),
            IInvocationOperation { TargetMethod.Name: "Add", Instance: { } list } => IsVariable(
                list
            ),
            IVariableDeclaratorOperation or IIsPatternOperation or ILocalFunctionOperation =>
                variable.DeclaringSyntaxReferences.Any(one =>
                    operation.Syntax.Contains(one.GetSyntax())
                ),
            { Parent: IForEachLoopOperation loop } => operation == loop.Collection
                && loop.Locals.Contains(variable, SymbolEqualityComparer.Default),
            _ => false,
        };

        bool IsVariable(IOperation use) =>
            SymbolEqualityComparer.Default.Equals(SymbolOf(use), variable);
    }

    private static ISymbol? SymbolOf(IOperation use) =>
        use switch
        {
            ILocalReferenceOperation variable => variable.Local,
            IParameterReferenceOperation variable => variable.Parameter,
            _ => MemberUse.Of(use)?.Member
                is IMethodSymbol { MethodKind: MethodKind.LocalFunction } local
                ? local
                : null,
        };

    private static string NameOf(IOperation step)
    {
        if (step is IAnonymousFunctionOperation || step.CallsContext("Compensable"))
        {
            step = step.Descendants().OfType<IInvocationOperation>().FirstOrDefault(IsStep) ?? step;
        }

        var use = MemberUse.Of(step);
        return
            use?.Arguments.FirstOrDefault(one => one.Parameter?.Name is "name" or "function")
                is { Value: var name }
            && use.Member.IsContextMember()
            ? name.ConstantValue.Value as string ?? $"{name.Syntax}"
            : use?.Member.Name ?? $"{step.Syntax}";
    }
}
