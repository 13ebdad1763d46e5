using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>The effect that a value can have on a workflow, from least to most.</summary>
internal enum Reach
{
    /// <summary>Only logs, metrics and traces get the value.</summary>
    Observed,

    /// <summary>A method of the program gets the value, and returns nothing.</summary>
    Unknown,

    /// <summary>The workflow computes with the value, decides by it, or passes it to its work.</summary>
    Used,
}

/// <summary>Follows a value through the expressions and local variables of workflow code.</summary>
internal sealed class ValueReach
{
    private readonly HashSet<ISymbol> _followed = new(SymbolEqualityComparer.Default);

    private ValueReach() { }

    public static Reach Of(IOperation value) => new ValueReach().Follow(value);

    private static bool IsObservation(IOperation operation) =>
        operation is IInvocationOperation or IAssignmentOperation
        && MemberUse.Of((operation as IAssignmentOperation)?.Target ?? operation) is { } use
        && (
            use.Type is "System.Console" or "System.Diagnostics.Debug" or "System.Diagnostics.Trace"
            || use.Type.StartsWith("System.Diagnostics.Metrics.", StringComparison.Ordinal)
            || use.Type.StartsWith("System.Diagnostics.Activity", StringComparison.Ordinal)
            || (
                use.Member is IMethodSymbol { ReturnsVoid: true } or { Name: "BeginScope" }
                && use.InputTypes.Any(type => type is { Name: "ILogger" } || IsStopwatch(type))
            )
        );

    private static bool IsStopwatch(ITypeSymbol? type) => type.Is("System.Diagnostics.Stopwatch");

    /// <summary>Returns whether a call passes its arguments to code whose effect is unknown.</summary>
    private static bool IsOpaque(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod: { ReturnsVoid: true } method }
        && !method.IsContextMember()
        && !method.IsOfSystem();

    /// <summary>Returns the reach of a condition that selects a branch.</summary>
    private static Reach OfBranch(IOperation? branch) =>
        branch switch
        {
            null => Reach.Observed,
            IBlockOperation block => block.Operations.Select(OfBranch).DefaultIfEmpty().Max(),
            IExpressionStatementOperation statement => OfBranch(statement.Operation),
            IConditionalAccessOperation access => OfBranch(access.WhenNotNull),
            _ when IsObservation(branch) => Reach.Observed,
            _ when IsOpaque(branch) => Reach.Unknown,
            _ => Reach.Used,
        };

    private Reach Follow(IOperation value)
    {
        var child = value;
        foreach (var parent in value.Ancestors())
        {
            if (OfParent(parent, child) is { } reach)
            {
                return reach;
            }

            child = parent;
        }

        return Reach.Used;
    }

    /// <summary>Returns null if the value becomes a part of the parent's value.</summary>
    private Reach? OfParent(IOperation parent, IOperation child) =>
        parent switch
        {
            _ when IsObservation(parent) => Reach.Observed,
            _ when IsOpaque(parent) => Reach.Unknown,
            IInvocationOperation call when call.TargetMethod.IsContextMember() => Reach.Used,
            IVariableDeclaratorOperation declared => OfVariable(declared.Symbol, parent),
            IAssignmentOperation { Target: ILocalReferenceOperation target } => OfVariable(
                target.Local,
                parent
            ),
            IConditionalOperation { Type: null } choice when choice.Condition == child => new[]
            {
                OfBranch(choice.WhenTrue),
                OfBranch(choice.WhenFalse),
            }.Max(),
            IExpressionStatementOperation or IReturnOperation or IBlockOperation => Reach.Used,
            _ => null,
        };

    private Reach OfVariable(ILocalSymbol variable, IOperation place)
    {
        if (!_followed.Add(variable))
        {
            return Reach.Observed;
        }

        return place
            .Root()
            .UsesOf(variable)
            .Where(use => !use.IsAssigned())
            .Where(use => !(variable.Type.Is("System.Random") && IsInStep(use)))
            .Select(Follow)
            .DefaultIfEmpty()
            .Max();
    }

    // A step records the numbers that it takes from a generator.
    private static bool IsInStep(IOperation use) => use.ReceiverOfLambda().CallsContext("Step");
}
