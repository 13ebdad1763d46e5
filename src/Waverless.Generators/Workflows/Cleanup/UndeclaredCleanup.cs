using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds work that is requested after a cancellation, which the node refuses.</summary>
internal static class UndeclaredCleanup
{
    /// <summary>Reports a mistake in code outside of steps. Returns null if there is none.</summary>
    public static Diagnostic? Check(IOperation work, WorkflowCode code)
    {
        if (work is not (IInvocationOperation or IMethodReferenceOperation))
        {
            return null;
        }

        var function = code.FunctionOf(work);
        var places = PlacesAround(work, function).ToList();
        if (
            places.Count == 0
            || !NewWork.Begins(
                work,
                orDelegates: code.IsWorkflow(function)
                    || (function.ContainingSymbol as ITypeSymbol).HasContext()
            )
            || !places.TrueForAll(place => ExceptionPath.Cancellation.Reaches(work, place))
            || DeclaredScopes.RunsOnlyIn(work, code, "Cleanup", "OnFailure")
        )
        {
            return null;
        }

        // A retry inside of clean-up belongs to the clean-up.
        var cleanup = places.FindLast(one =>
            one is not ICatchClauseOperation clause || !clause.CanRetry(work)
        );
        return cleanup switch
        {
            null => ReportHandler(Rules.CleanupOrRetry, work, (ICatchClauseOperation)places[0]),
            ICatchClauseOperation clause => ReportHandler(Rules.BareCleanup, work, clause),
            IMethodBodyOperation => Report(Rules.BareCleanup, work, cleanup, "a disposal"),
            _ => Report(Rules.BareCleanup, work, cleanup, "a 'finally' block"),
        };
    }

    /// <summary>Returns the code around an operation that a cancellation enters, innermost first.</summary>
    private static IEnumerable<IOperation> PlacesAround(IOperation work, ISymbol function)
    {
        for (var at = work.Parent; at is not null; at = at.Parent)
        {
            if (at.DeclaredFunction() is { } nested)
            {
                if (NewWork.RunnerOf(at) is null)
                {
                    yield break;
                }

                function = nested.ContainingSymbol;
            }
            else if (
                (at.Parent as ITryOperation)?.Finally == at
                || (at is ICatchClauseOperation clause && clause.CanReceiveCancellation())
                || (at is IMethodBodyOperation && function.IsDisposal())
            )
            {
                yield return at;
            }
        }
    }

    private static Diagnostic ReportHandler(
        DiagnosticDescriptor rule,
        IOperation work,
        ICatchClauseOperation clause
    )
    {
        const string Place = "a 'catch' block";
        if (!clause.RunsAfterFailure(work))
        {
            // In a handler for all exceptions, the other branches can be retries.
            return Report(rule, work, clause.RunsAfterFailure(clause) ? work : clause, Place);
        }

        var properties = ImmutableDictionary<string, string?>.Empty.Add(
            CleanupFindings.CatchesFailures,
            ""
        );
        return Report(
            rule,
            work,
            clause,
            Place,
            clause.HasCleanup() ? properties.Add(CleanupFindings.HasCleanup, "") : properties
        );
    }

    private static Diagnostic Report(
        DiagnosticDescriptor rule,
        IOperation work,
        IOperation region,
        string place,
        ImmutableDictionary<string, string?>? properties = null
    ) =>
        Diagnostic.Create(
            rule,
            work.Syntax.GetLocation(),
            [region.Syntax.GetLocation()],
            properties,
            work is IInvocationOperation { TargetMethod.MethodKind: MethodKind.DelegateInvoke } call
                ? call.Instance?.Syntax.ToString()
                : MemberUse.Of(work)?.Member.Name,
            place,
            properties is null
                ? "!flow.CancellationToken.IsCancellationRequested"
                : "e is not OperationCanceledException"
        );
}
