using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds times and random values in workflow code.</summary>
internal static class UnrepeatableValues
{
    /// <summary>
    /// Returns a diagnostic if an operation reads the clock or creates a random value. Returns null
    /// for other operations, and if only logs, metrics and traces get the value.
    /// </summary>
    /// <param name="operation">Operation in workflow code.</param>
    /// <param name="flow">Name of the workflow context variable.</param>
    /// <param name="code">Code of the type that contains the operation.</param>
    public static Diagnostic? Check(IOperation operation, string flow, WorkflowCode code)
    {
        if (MemberUse.Of(operation) is not { } use)
        {
            return null;
        }

        if (FindRule(use, flow, code) is not var (rule, fix))
        {
            return null;
        }

        var reach = ValueReach.Of(operation);
        return reach == Reach.Observed
            ? null
            : use.Report(rule, fix, reach == Reach.Used && code.IsCertainlyReplayed(operation));
    }

    private static (DiagnosticDescriptor Rule, string Fix)? FindRule(
        MemberUse use,
        string flow,
        WorkflowCode code
    )
    {
        if (ReadsClock(use, code))
        {
            return (Rules.WorkflowClock, flow);
        }

        if (FixOfRandom(use, flow, code) is { } fix)
        {
            return (Rules.WorkflowRandom, fix);
        }

        return IsUnstableHash(use)
            ? (Rules.UnstableHash, "use a stable hash, such as SHA256")
            : null;
    }

    private static bool IsUnstableHash(MemberUse use) =>
        (use.Type, use.Member.Name)
            is
                ("System.String", "GetHashCode")
                or
                ("System.HashCode", "Combine" or "ToHashCode");

    private static bool ReadsClock(MemberUse use, WorkflowCode code) =>
        (use.Type, use.Member.Name) switch
        {
            ("System.DateTime" or "System.DateTimeOffset", "Now" or "UtcNow" or "Today") => true,
            ("System.Environment", "TickCount" or "TickCount64") => true,
            ("System.Diagnostics.Stopwatch", MemberUse.New or "StartNew" or "GetTimestamp") => true,
            (
                "System.Diagnostics.Stopwatch",
                "Elapsed"
                    or "ElapsedMilliseconds"
                    or "ElapsedTicks"
            ) => code.IsShared(use.Receiver),
            (_, "GetUtcNow" or "GetLocalNow" or "GetTimestamp") => use.Member.ContainingType.Is(
                "System.TimeProvider"
            ),

            // The overload with two timestamps does not read the clock.
            ("System.Diagnostics.Stopwatch" or "System.TimeProvider", "GetElapsedTime") =>
                use.Parameters.Count() == 1,
            _ => false,
        };

    private static string? FixOfRandom(MemberUse use, string flow, WorkflowCode code) =>
        (use.Type, use.Member.Name) switch
        {
            ("System.Guid", "NewGuid" or "CreateVersion7") => $"use '{flow}.NewGuid()'",
            ("System.Random", MemberUse.New) when use.Arguments.Count > 0 => null,
            ("System.Random", var name)
                when name is MemberUse.New or "Shared" || code.IsShared(use.Receiver) =>
                $"use '{flow}.Random'",
            ("System.Security.Cryptography.RandomNumberGenerator", not "Dispose")
            or ("System.IO.Path", "GetRandomFileName") =>
                $"create the value in '{flow}.Step', or use '{flow}.Random' if it is not a secret",
            _ => null,
        };
}
