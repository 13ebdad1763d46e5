using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace Waverless.Generators;

/// <summary>Reports a <c>TenantScope</c> that is open while its iterator yields.</summary>
/// <remarks>An asynchronous iterator resumes with its consumer's tenant. Others pass on their own.</remarks>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class TenantScopeAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.YieldInTenantScope);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(Check, OperationKind.YieldReturn);
    }

    private static void Check(OperationAnalysisContext context)
    {
        for (
            var inner = context.Operation;
            inner.Parent is { } outer and not ILocalFunctionOperation;
            inner = outer
        )
        {
            var isInScope = outer switch
            {
                IUsingOperation statement => HasScope(statement.Resources),
                IBlockOperation block => block
                    .Operations.TakeWhile(one => one != inner)
                    .OfType<IUsingDeclarationOperation>()
                    .Any(HasScope),
                _ => false,
            };
            if (isInScope)
            {
                context.ReportDiagnostic(
                    Diagnostic.Create(
                        Rules.YieldInTenantScope,
                        context.Operation.Syntax.GetLocation()
                    )
                );
                return;
            }
        }
    }

    private static bool HasScope(IOperation resources) =>
        resources
            .DescendantsAndSelf()
            .Any(one =>
                one.Type is { Name: "TenantScope", ContainingAssembly.Name: "Waverless.Core" }
            );
}
