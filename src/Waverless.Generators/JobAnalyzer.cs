using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;
using Waverless.Generators.Workflows;

namespace Waverless.Generators;

/// <summary>Reports code around jobs that would have no effect.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class JobAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.MisplacedJobSetting, Rules.DroppedJob);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterSymbolAction(CheckImplementation, SymbolKind.Method);
        context.RegisterOperationAction(CheckStatement, OperationKind.ExpressionStatement);
    }

    // The job resolves its interface, and so cannot know the attributes of an implementation.
    private static void CheckImplementation(SymbolAnalysisContext context)
    {
        var method = (IMethodSymbol)context.Symbol;
        var settings = SettingsReader
            .SettingsOf(method)
            .Concat(method.Parameters.SelectMany(SettingsReader.SettingsOf))
            .ToList();
        if (settings.Count == 0 || method.Find(Names.Job) is not null)
        {
            return;
        }

        var job = SettingsReader
            .SourcesOf(method)
            .Concat(method.ExplicitInterfaceImplementations)
            .FirstOrDefault(one => one.Find(Names.Job) is not null);
        var isFunction =
            method.ContainingType.Find(Names.Functions) is not null
            && Names.TriggerAttributes.Any(name => method.Find(name) is not null);
        foreach (var setting in job is null || isFunction ? [] : settings)
        {
            context.ReportDiagnostic(
                Diagnostic.Create(
                    Rules.MisplacedJobSetting,
                    Names.LocationOf(setting, method),
                    SettingsReader.NameOf(setting),
                    $"{job!.ContainingType.Name}.{job.Name}"
                )
            );
        }
    }

    private static void CheckStatement(OperationAnalysisContext context)
    {
        if (
            context.Operation
                is IExpressionStatementOperation
                {
                    Operation: IInvocationOperation { Type: { Name: "JobCall" } type } call
                }
            && Names.Of(type) == Names.JobCall
        )
        {
            var isCertain = IsGenerated(call.TargetMethod) && !MayExpectRefusal(call);
            context.ReportDiagnostic(Rules.DroppedJob.At(call, isCertain, call.TargetMethod.Name));
        }
    }

    // Another method can enqueue the call that it returns.
    private static bool IsGenerated(IMethodSymbol method) =>
        method.Find("System.CodeDom.Compiler.GeneratedCodeAttribute")
            is { ConstructorArguments: [{ Value: "Waverless.Generators" }, ..] };

    /// <summary>Returns whether a test can run a lambda to check that it refuses an argument.</summary>
    private static bool MayExpectRefusal(IInvocationOperation call) =>
        call.Body().Parent
            is IAnonymousFunctionOperation { Body.Operations: [_] or [_, IReturnOperation] }
        && call.ReceiverOfLambda()?.TargetMethod.IsOfSystem() != true;
}
