using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Decides whether later code depends on a change that a step makes to a variable.</summary>
/// <param name="target">The variable, or the part of it, that the step changes.</param>
/// <param name="variable">The local variable or parameter of the workflow's code.</param>
/// <param name="code">Code of the type that contains the step.</param>
internal sealed class StepChanges(IOperation target, ISymbol variable, WorkflowCode code)
{
    private static readonly SymbolEqualityComparer Comparer = SymbolEqualityComparer.Default;

    /// <summary>Returns whether code after the step certainly reads a value that a replay lacks.</summary>
    /// <param name="isAssignment">False if the step calls a method of a collection.</param>
    public bool IsReadLater(bool isAssignment)
    {
        var step = StepAround(target);
        var changed = target.DescendantsAndSelf().Where(IsVariable).FirstOrDefault();
        if (step is null || changed is null || code.UsesOf(step) is not [var start, ..])
        {
            return false;
        }

        var isWhole = isAssignment && (changed == target || changed.Parent is ITupleOperation);
        if (!isWhole && !HoldsData())
        {
            return false;
        }

        var member = isWhole || changed == target ? null : MemberOf(changed);
        var later = target
            .Root()
            .Descendants()
            .Where(use => IsVariable(use) && use.Syntax.SpanStart > start.Syntax.Span.End)
            .Where(use =>
                member is null || MemberOf(use) is not { } other || Comparer.Equals(member, other)
            )
            .Where(use => RunsAfter(step, use))
            .ToList();
        return !later.Exists(use =>
                IsRenewed(use) || (member is not null && IsRenewed(use.Parent!))
            )
            && !IsAssignedTheResult(start)
            && later.Exists(use => ValueReach.Of(use) == Reach.Used);
    }

    private static bool IsRenewed(IOperation use) =>
        use.IsAssigned() || (use.Parent is ICoalesceAssignmentOperation lazy && lazy.Target == use);

    // The elements of a collection are not distinguished.
    private static ISymbol? MemberOf(IOperation use) =>
        use.Parent
            is IMemberReferenceOperation { Member: not IPropertySymbol { IsIndexer: true } } access
            ? access.Member
            : null;

    private bool IsVariable(IOperation operation) =>
        operation switch
        {
            ILocalReferenceOperation local => Comparer.Equals(local.Local, variable),
            IParameterReferenceOperation parameter => Comparer.Equals(
                parameter.Parameter,
                variable
            ),
            _ => false,
        };

    private bool IsAssignedTheResult(IOperation step) =>
        step.Ancestors()
            .OfType<IAssignmentOperation>()
            .Any(assignment => assignment.Target.DescendantsAndSelf().Any(IsVariable));

    /// <summary>Returns false for a variable that can be a service, whose state outlasts a replay.</summary>
    private bool HoldsData()
    {
        if (variable is IParameterSymbol parameter)
        {
            return parameter.GetAttributes().IsEmpty
                && parameter.Type
                    is { IsRecord: true }
                        or { IsValueType: true }
                        or IArrayTypeSymbol;
        }

        var origin = code.OriginOf(target.DescendantsAndSelf().First(IsVariable));
        return origin switch
        {
            IObjectCreationOperation or IArrayCreationOperation or ICollectionExpressionOperation =>
                true,
            IAwaitOperation { Operation: var task } => MemberUse.Of(task) is { IsRecorded: true },
            _ => false,
        };
    }

    /// <summary>Returns the outermost function around an operation that is not workflow code.</summary>
    private ISymbol? StepAround(IOperation operation)
    {
        ISymbol? step = null;
        for (var at = operation.Parent; at is not null; at = at.Parent)
        {
            if (at.DeclaredFunction() is not { } function)
            {
                continue;
            }

            if (code.IsWorkflow(function))
            {
                break;
            }

            step = function;
        }

        return step;
    }

    // A local function can also be called by the step itself.
    private bool RunsAfter(ISymbol step, IOperation use) =>
        StepAround(use) is not { } other
        || (
            !Comparer.Equals(step, other)
            && step is IMethodSymbol { MethodKind: MethodKind.AnonymousFunction }
            && code.UsesOf(other) is [IAnonymousFunctionOperation lambda]
            && lambda
                .Ancestors()
                .OfType<IInvocationOperation>()
                .FirstOrDefault()
                .CallsContext("Step")
        );
}
