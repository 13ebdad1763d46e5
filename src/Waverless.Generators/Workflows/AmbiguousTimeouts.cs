using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds a wait with a timeout whose type has no null to return after that timeout.</summary>
internal static class AmbiguousTimeouts
{
    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation operation) =>
        operation is IInvocationOperation { TargetMethod.TypeArguments: [var type] } wait
        && wait.CallsContext("WaitForEvent")
        && type
            is {
                IsValueType: true,
                OriginalDefinition.SpecialType: not SpecialType.System_Nullable_T
            }
        && wait.Arguments.Any(IsTimeout)
            ? Diagnostic.Create(
                Rules.AmbiguousTimeout,
                wait.Syntax.GetLocation(),
                type.ToDisplayString(SymbolDisplayFormat.MinimallyQualifiedFormat)
            )
            : null;

    private static bool IsTimeout(IArgumentOperation argument) =>
        argument is { Parameter.Name: "timeout", ArgumentKind: ArgumentKind.Explicit }
        && argument.Value.WithoutConversions()
            is not (
                { ConstantValue: { HasValue: true, Value: null } }
                or IFieldReferenceOperation { Field.Name: nameof(Timeout.InfiniteTimeSpan) }
            );
}
