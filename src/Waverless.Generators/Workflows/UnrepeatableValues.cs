using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Finds times and random values in workflow code.</summary>
internal static class UnrepeatableValues
{
    /// <summary>
    /// Returns a diagnostic if an operation reads the clock or creates a random value. Returns null
    /// for other operations, and if the value is only logged.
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

        var finding =
            ReadsClock(use, code) ? use.Report(Rules.WorkflowClock, flow)
            : FixOfRandom(use, flow, code) is { } fix ? use.Report(Rules.WorkflowRandom, fix)
            : IsUnstableHash(use)
                ? use.Report(Rules.UnstableHash, "use a stable hash, such as SHA256")
            : null;
        return finding is null || operation.Ancestors().Any(IsLogging) ? null : finding;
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

    /// <summary>
    /// Returns whether an operation is a logging call. A value that is only logged does not change
    /// what the workflow does.
    /// </summary>
    private static bool IsLogging(IOperation operation) =>
        operation is IInvocationOperation
        && MemberUse.Of(operation) is { } use
        && (
            use.Type is "System.Console" or "System.Diagnostics.Debug" or "System.Diagnostics.Trace"
            || (
                use.Member is IMethodSymbol { ReturnsVoid: true }
                && use.InputTypes.Any(type => type is { Name: "ILogger" })
            )
        );
}
