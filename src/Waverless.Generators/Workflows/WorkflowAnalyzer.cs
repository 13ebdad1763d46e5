using System.Collections.Concurrent;
using System.Collections.Immutable;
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
            Rules.MisplacedMember,
            Rules.StepAssigns,
            Rules.StepNotAwaited,
            Rules.WorkflowStatic,
            Rules.WaitInWhenAny,
            Rules.LoopVariableInStep,
            Rules.UnstableHash,
            Rules.ResumesElsewhere,
            Rules.BareCleanup,
            Rules.CleanupOrRetry,
            Rules.AmbiguousStep,
            Rules.LateCompensation,
            Rules.AmbiguousTimeout
        );

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();

        // A type is analyzed as a whole, because whether a method is a step depends on where it is
        // called.
        context.RegisterSymbolStartAction(StartType, SymbolKind.NamedType);
    }

    private static void StartType(SymbolStartAnalysisContext type)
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
                foreach (var finding in Check(new WorkflowCode(bodies)))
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
                || operation.Type.IsHandle()
                || operation.DeclaredFunction()?.ContextParameter() is not null
            );

    private static IEnumerable<Diagnostic> Check(WorkflowCode code)
    {
        var findings = code
            .InSteps.Select(one => CheckInStep(one, code) ?? LostState.CheckInStep(one, code))
            .ToList();
        foreach (var (operation, flow) in code.InWorkflows)
        {
            findings.Add(
                UnrepeatableValues.Check(operation, flow, code)
                    ?? UnrecordedWaits.Check(operation, flow, code)
                    ?? UnrecordedEffects.Check(operation, flow, code)
                    ?? LostState.Check(operation, flow)
                    ?? LostSteps.Check(operation)
                    ?? LateCompensations.Check(operation, flow)
                    ?? AmbiguousTimeouts.Check(operation)
                    ?? CheckInWorkflow(operation, code)
            );
        }

        var scoped = code.OutsideSteps.Select(one =>
            UndeclaredCleanup.Check(one, code) ?? ParallelSteps.Check(one, code)
        );

        // Report a call chain such as File.OpenText(path).ReadLineAsync() only once, at its first call.
        return findings
            .OfType<Diagnostic>()
            .GroupBy(one => (one.Location.SourceTree, one.Location.SourceSpan.Start))
            .Select(chain => chain.OrderBy(one => one.Location.SourceSpan.Length).First())
            .Concat(scoped.OfType<Diagnostic>());
    }

    private static Diagnostic? CheckInWorkflow(IOperation operation, WorkflowCode code) =>
        MemberUse.Of(operation) is { } use && use.Member.ContextRole() == "IdempotencyKey"
            ? use.Report(
                Rules.MisplacedMember,
                "the workflow throws an exception; read it inside the step",
                code.IsCertainlyReplayed(operation) && !code.IsStep(code.FunctionOf(operation))
            )
            : null;

    private static Diagnostic? CheckInStep(IOperation operation, WorkflowCode code)
    {
        if (MemberUse.Of(operation) is not { } use || !use.Member.IsContextMember())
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

        // A method that workflow code also calls can have a branch for each caller.
        var isCertain = code.IsOnlyStep(code.FunctionOf(operation));
        return problem is null
            ? null
            : use.Report(Rules.MisplacedMember, $"a step {problem}", isCertain);
    }
}
