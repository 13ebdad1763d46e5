using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Evaluates handlers, filters and conditions for one type of exception.</summary>
/// <remarks>A result of null means that the outcome depends on other values.</remarks>
/// <param name="types">Full names of the type and its base types below <see cref="Exception"/>.</param>
internal sealed class ExceptionPath(params string[] types)
{
    public static readonly ExceptionPath Cancellation = new(
        "System.OperationCanceledException",
        "System.SystemException"
    );

    /// <summary>A failed step, and any other exception.</summary>
    public static readonly ExceptionPath[] Failures =
    [
        new("Waverless.Workflows.StepFailedException"),
        new(),
    ];

    /// <summary>Returns whether a handler catches the exception, if no earlier handler does.</summary>
    public bool? Enters(ICatchClauseOperation clause) =>
        HasType(clause.ExceptionType)
        & (clause.Filter is null ? true : Holds(clause.Filter, clause));

    /// <summary>Returns whether the conditions in a block or handler can lead to an operation.</summary>
    public bool Reaches(IOperation operation, IOperation place)
    {
        for (var at = operation; at != place; at = at.Parent!)
        {
            var isExcluded = at.Parent switch
            {
                IConditionalOperation choice when at != choice.Condition => Holds(
                    choice.Condition,
                    place
                ) == (at == choice.WhenFalse),
                IBlockOperation block => block
                    .Operations.TakeWhile(one => one != at)
                    .Any(one => Leaves(one, place)),
                _ => false,
            };
            if (isExcluded)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns whether an expression is the token of the workflow.</summary>
    public static bool IsWorkflowToken(IOperation? token) =>
        token switch
        {
            IPropertyReferenceOperation read => read.Property.ContainingType.IsContext(),
            IParameterReferenceOperation use => use
                .Parameter.ContainingSymbol.GetAttributes()
                .Any(one => one.AttributeClass.Is("Waverless.Functions.WorkflowAttribute")),
            _ => false,
        };

    private bool Leaves(IOperation? statement, IOperation place) =>
        statement switch
        {
            IThrowOperation
            or IReturnOperation { Kind: OperationKind.Return }
            or IBranchOperation => true,
            IBlockOperation block => block.Operations.Any(one => Leaves(one, place)),
            IConditionalOperation choice => Holds(choice.Condition, place) is { } holds
                && Leaves(holds ? choice.WhenTrue : choice.WhenFalse, place),
            IExpressionStatementOperation
            {
                Operation: IInvocationOperation
                {
                    TargetMethod.Name: "ThrowIfCancellationRequested"
                } call
            } => this == Cancellation && IsWorkflowToken(call.Instance),
            _ => false,
        };

    private bool? Holds(IOperation condition, IOperation place) =>
        condition switch
        {
            IUnaryOperation { OperatorKind: UnaryOperatorKind.Not } negation => !Holds(
                negation.Operand,
                place
            ),
            IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalAnd } both => Holds(
                both.LeftOperand,
                place
            ) & Holds(both.RightOperand, place),
            IBinaryOperation { OperatorKind: BinaryOperatorKind.ConditionalOr } either => Holds(
                either.LeftOperand,
                place
            ) | Holds(either.RightOperand, place),
            IIsTypeOperation test when IsCaught(test.ValueOperand, place) => HasType(
                test.TypeOperand
            ),
            IIsPatternOperation test when IsCaught(test.Value, place) => Matches(test.Pattern),
            IPropertyReferenceOperation { Property.Name: "IsCancellationRequested" } read
                when IsWorkflowToken(read.Instance) => this == Cancellation,
            _ => null,
        };

    private bool? Matches(IPatternOperation pattern) =>
        pattern switch
        {
            INegatedPatternOperation negation => !Matches(negation.Pattern),
            IBinaryPatternOperation { OperatorKind: BinaryOperatorKind.And } both => Matches(
                both.LeftPattern
            ) & Matches(both.RightPattern),
            IBinaryPatternOperation either => Matches(either.LeftPattern)
                | Matches(either.RightPattern),
            ITypePatternOperation or IDeclarationPatternOperation => HasType(pattern.NarrowedType),
            _ => HasType(pattern.NarrowedType) == false ? false : null,
        };

    private bool? HasType(ITypeSymbol type) =>
        type.FullName() switch
        {
            "System.Object" or "System.Exception" => true,

            // The combinators of tasks can pass a cancellation on as this subtype.
            "System.Threading.Tasks.TaskCanceledException" when this == Cancellation => null,
            var name => types.Contains(name),
        };

    private static bool IsCaught(IOperation value, IOperation place) =>
        value.WithoutConversions() is ILocalReferenceOperation use
        && place
            is ICatchClauseOperation
            {
                ExceptionDeclarationOrExpression: IVariableDeclaratorOperation caught
            }
        && SymbolEqualityComparer.Default.Equals(use.Local, caught.Symbol);
}
