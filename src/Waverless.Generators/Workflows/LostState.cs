using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds values and events that a workflow loses.</summary>
internal static class LostState
{
    private static readonly string[] Changes =
    [
        "Add",
        "Append",
        "Clear",
        "Dequeue",
        "Enqueue",
        "Insert",
        "Pop",
        "Push",
        "Remove",
        "TryAdd",
    ];

    /// <summary>Reports a step that changes a variable or parameter of the workflow's code.</summary>
    public static Diagnostic? CheckInStep(IOperation operation, WorkflowCode code)
    {
        var target = operation switch
        {
            IAssignmentOperation assignment => assignment.Target,
            IIncrementOrDecrementOperation change => change.Target,
            IArgumentOperation { Parameter.RefKind: RefKind.Ref or RefKind.Out } argument =>
                argument.Value,
            _ => ChangedCollection(operation),
        };
        var variable = VariablesOf(target)
            .FirstOrDefault(one => code.IsWorkflow(one.ContainingSymbol));
        if (variable is null)
        {
            return null;
        }

        var isAssignment = operation is not IInvocationOperation;
        var isCertain = new StepChanges(target!, variable, code).IsReadLater(isAssignment);
        return Rules.StepAssigns.At(operation, isCertain, variable.Name);
    }

    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation operation, string flow)
    {
        if (StaticStateOf(operation) is { } member)
        {
            return Diagnostic.Create(
                Rules.WorkflowStatic,
                operation.Syntax.GetLocation(),
                member.Name,
                flow
            );
        }

        return
            operation.CallsContext("WaitForEvent", "TryWaitForEvent")
            && !HasToken((IInvocationOperation)operation)
            && Competes(operation)
            ? Diagnostic.Create(Rules.WaitInWhenAny, operation.Syntax.GetLocation(), flow)
            : null;
    }

    private static ISymbol? StaticStateOf(IOperation operation) =>
        operation switch
        {
            IFieldReferenceOperation
            {
                Field: { IsStatic: true, IsReadOnly: false, IsConst: false } field
            } => field,
            IPropertyReferenceOperation
            {
                Property:
                {
                    IsStatic: true,
                    IsReadOnly: false,
                    DeclaringSyntaxReferences.IsEmpty: false
                } property
            } => property,
            _ when ChangedCollection(operation)
                    is IMemberReferenceOperation { Member.IsStatic: true } owner => owner.Member,
            _ => null,
        };

    /// <summary>Returns the collection or text builder that a call changes. Null for other code.</summary>
    private static IOperation? ChangedCollection(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod: var method } call
        && Changes.Any(verb => method.Name.StartsWith(verb, StringComparison.Ordinal))
        && method.ContainingNamespace?.ToDisplayString()
            is "System.Collections.Generic"
                or "System.Collections.Concurrent"
                or "System.Text"
            ? call.Instance
            : null;

    private static bool HasToken(IInvocationOperation wait) =>
        wait.Arguments.Any(argument =>
            argument is { Parameter.Name: "ct", ArgumentKind: ArgumentKind.Explicit }
            && MemberUse.Of(argument.Value)?.Member.ContainingType.IsContext() != true
        );

    /// <summary>
    /// Returns whether a task is passed to <c>WhenAny</c>, or to a race that has not started the task and
    /// therefore does not cancel it.
    /// </summary>
    private static bool Competes(IOperation task)
    {
        // The task may be an element of a collection.
        var value =
            task.Ancestors()
                .TakeWhile(one =>
                    one
                        is IConversionOperation
                            or ICollectionExpressionOperation
                            or IArrayInitializerOperation
                            or IArrayCreationOperation
                            or IObjectOrCollectionInitializerOperation
                            or IObjectCreationOperation
                            or IInvocationOperation { IsImplicit: true }
                            or IArgumentOperation { Parent.IsImplicit: true }
                )
                .LastOrDefault()
            ?? task;

        // A variable that a loop passes to WhenAny again keeps its event for the next round.
        return (value.UsesOfVariable() ?? [task]).Any(use =>
            use.ReceiverOfLambda() is { } race
            && race.CallsContext("Race")
            && use.Body() != task.Body()
                ? !IsRepeated(race)
                : !IsRepeated(use)
                    && use.Ancestors()
                        .OfType<IInvocationOperation>()
                        .FirstOrDefault()
                        ?.TargetMethod.Name == "WhenAny"
        );

        bool IsRepeated(IOperation use) =>
            use.Ancestors()
                .Any(one => one is ILoopOperation && !one.Syntax.Span.Contains(task.Syntax.Span));
    }

    private static IEnumerable<ISymbol> VariablesOf(IOperation? target) =>
        target switch
        {
            ILocalReferenceOperation local => [local.Local],
            IParameterReferenceOperation parameter => [parameter.Parameter],
            IMemberReferenceOperation member => VariablesOf(member.Instance),
            IArrayElementReferenceOperation element => VariablesOf(element.ArrayReference),
            ITupleOperation tuple => tuple.Elements.SelectMany(VariablesOf),
            _ => [],
        };
}
