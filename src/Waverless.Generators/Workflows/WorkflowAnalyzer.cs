using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators.Workflows;

/// <summary>Reports workflow code that can behave differently when the workflow is replayed.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class WorkflowAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(
            Rules.WorkflowClock,
            Rules.WorkflowRandom,
            Rules.WorkflowThread,
            Rules.WorkflowBlocks,
            Rules.WorkflowEffect,
            Rules.ContextInStep,
            Rules.StepAssigns,
            Rules.StepNotAwaited,
            Rules.WorkflowStatic,
            Rules.WaitInWhenAny,
            Rules.HiddenCancellation,
            Rules.LoopVariableInStep,
            Rules.SkippedCleanup,
            Rules.UnstableHash,
            Rules.ResumesElsewhere
        );

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();

        // A type is analyzed as a whole, because whether a method is a step depends on where it is
        // called.
        context.RegisterCompilationStartAction(static start =>
        {
            var isStrict = new Lazy<bool>(() =>
                HostDefaults.Find(start.Compilation, start.Options, "StrictCancellation") == true
            );
            start.RegisterSymbolStartAction(
                type => StartType(type, isStrict),
                SymbolKind.NamedType
            );
        });
    }

    private static void StartType(SymbolStartAnalysisContext type, Lazy<bool> isStrict)
    {
        var bodies = new ConcurrentQueue<(ISymbol Owner, IOperation Body)>();
        type.RegisterOperationBlockAction(member =>
        {
            if (
                SymbolEqualityComparer.Default.Equals(
                    member.OwningSymbol.ContainingType,
                    type.Symbol
                )
            )
            {
                foreach (var body in member.OperationBlocks)
                {
                    bodies.Enqueue((member.OwningSymbol, body));
                }
            }
        });
        type.RegisterSymbolEndAction(end =>
        {
            if (bodies.Any(member => MentionsContext(member.Owner, member.Body)))
            {
                end.Options.AnalyzerConfigOptionsProvider.GlobalOptions.TryGetValue(
                    "build_property.PublishAot",
                    out var text
                );
                var isNative = bool.TryParse(text, out var isSet) && isSet;
                foreach (var finding in Check(new WorkflowCode(bodies), isStrict.Value, isNative))
                {
                    end.ReportDiagnostic(finding);
                }
            }
        });
    }

    private static bool MentionsContext(ISymbol owner, IOperation body) =>
        owner.ContextParameter() is not null
        || body.DescendantsAndSelf()
            .Any(operation =>
                operation.Type.IsContext()
                || operation.DeclaredFunction()?.ContextParameter() is not null
            );

    private static IEnumerable<Diagnostic> Check(WorkflowCode code, bool isStrict, bool isNative)
    {
        var findings = code
            .InSteps.Select(one => CheckInStep(one) ?? LostState.CheckInStep(one, code))
            .ToList();
        foreach (var (operation, flow) in code.InWorkflows)
        {
            var hidden = HiddenCancellations.Check(operation, flow, code, isStrict);
            findings.Add(
                UnrepeatableValues.Check(operation, flow, code)
                    ?? UnrecordedWaits.Check(operation, flow, code)
                    ?? UnrecordedEffects.Check(operation, flow, code)
                    ?? LostState.Check(operation, flow)
                    ?? LostSteps.Check(operation, flow, isStrict)
                    ?? (
                        !isStrict ? hidden
                        : isNative
                            ? AsError(UnrecognizedCleanup.CheckNative(operation, flow) ?? hidden)
                        : UnrecognizedCleanup.Check(operation, flow) ?? hidden
                    )
            );
        }

        // Report a call chain such as File.OpenText(path).ReadLineAsync() only once, at its first call.
        return findings
            .OfType<Diagnostic>()
            .GroupBy(one => (one.Location.SourceTree, one.Location.SourceSpan.Start))
            .Select(chain => chain.OrderBy(one => one.Location.SourceSpan.Length).First());
    }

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

    private static Diagnostic? CheckInStep(IOperation operation)
    {
        if (MemberUse.Of(operation) is not { } use || !use.Member.ContainingType.IsContext())
        {
            return null;
        }

        var problem = use.Member.Name switch
        {
            _ when use.IsRecorded => "throws an exception; call it before or after the step",
            "NewGuid" or "Random" => "throws an exception; get the value before the step",
            "ContinueAsNew" =>
                "is lost when the workflow continues, because a recorded step does not run again; call it "
                    + "after the step",
            _ => null,
        };
        return problem is null ? null : use.Report(Rules.ContextInStep, problem);
    }
}
