using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Workflows;

namespace Waverless.Generators.Compatibility;

/// <summary>The rules for cancellations below level 1.3, where the node infers clean-up.</summary>
internal sealed class InferenceRules(Compilation compilation, AnalyzerOptions options)
{
    // Null if the host is unknown.
    private readonly bool? _isStrict = HostDefaults.Find(
        compilation,
        options,
        "StrictCancellation"
    );

    private readonly bool _isNative =
        bool.TryParse(HostLevel.Property(options, "PublishAot"), out var isSet) && isSet;

    /// <summary>Reports a mistake in workflow code. Returns null if there is none.</summary>
    public Diagnostic? Check(IOperation operation, string flow, WorkflowCode code)
    {
        if (
            operation.CallsContext("Cleanup")
            && operation.Type.IsAwaitable()
            && LostSteps.IsDiscarded(operation)
        )
        {
            return Diagnostic.Create(Rules.StepNotAwaited, operation.Syntax.GetLocation());
        }

        var hidden = HiddenCancellations.Check(operation, flow, code, _isStrict == true);
        var finding =
            _isStrict != true ? CheckWithoutDefaults(operation, flow) ?? hidden
            : _isNative ? AsError(UnrecognizedCleanup.CheckNative(operation, flow) ?? hidden)
            : UnrecognizedCleanup.Check(operation, flow) ?? hidden;

        // Without strict cancellation, Cleanup only calls its code.
        return finding is null || (_isStrict != false && IsDeclared(operation, code))
            ? null
            : finding;
    }

    private static bool IsDeclared(IOperation operation, WorkflowCode code) =>
        DeclaredScopes.RunsOnlyIn(operation, code, "Cleanup")
        || NewWork.BeginsOnlyCleanup(operation);

    private static Diagnostic? CheckWithoutDefaults(IOperation operation, string flow) =>
        (
            operation.CallsContext("Step", "Call", "Cleanup", "Compensable")
            || operation.PassesContext()
        )
        && operation.Type.IsAwaitable()
        && CanBeSkipped(operation)
            ? Diagnostic.Create(
                Rules.SkippedCleanup,
                operation.Syntax.GetLocation(),
                "skip this step without the defaults of 1.2; set them (in a library, the build property "
                    + "WaverlessHostHasDefaults), or run the step after the 'try' block or the race, and as "
                    + $"the compensation in '{flow}.Compensable'"
            )
            : null;

    private static bool CanBeSkipped(IOperation step) =>
        step.Ancestors()
            .Any(one =>
                one.Parent is ITryOperation block
                && block.Finally == one
                && (step.ReceiverOfLambda().CallsContext("Race") || EndsWithCall(block.Body))
            );

    // A running call may finish, so the next step receives the cancellation.
    private static bool EndsWithCall(IOperation block) =>
        block
            .OwnOperations()
            .LastOrDefault(one =>
                one.Type.IsAwaitable() && MemberUse.Of(one) is { IsRecorded: true }
            )
            .CallsContext("Call");

    // Native code has no IL, in which the node could find the blocks around a step.
    private static Diagnostic? AsError(Diagnostic? warning) =>
        warning is null
            ? null
            : Diagnostic.Create(
                warning.Id,
                warning.Descriptor.Category,
                $"Not supported with PublishAot. {warning.GetMessage(CultureInfo.InvariantCulture)}",
                DiagnosticSeverity.Error,
                DiagnosticSeverity.Error,
                isEnabledByDefault: true,
                warningLevel: 0,
                location: warning.Location
            );
}
