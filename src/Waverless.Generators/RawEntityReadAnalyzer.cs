using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;

namespace Waverless.Generators;

/// <summary>Reports reads of plain JSON that would skip the migration of an entity.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class RawEntityReadAnalyzer : DiagnosticAnalyzer
{
    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } =
        ImmutableArray.Create(Rules.SkippedMigration);

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterOperationAction(Check, OperationKind.Invocation);
    }

    private static void Check(OperationAnalysisContext context)
    {
        var method = ((IInvocationOperation)context.Operation).TargetMethod;
        if (
            method
                is {
                    Name: "GetJsonAsync",
                    ContainingAssembly.Name: "Waverless.Core",
                    TypeArguments.Length: 1
                }
            && method.TypeArguments[0] is var type
            && type.Find(Names.Entity) is not null
            && type.GetMembers().Any(IsMigration)
        )
        {
            var place = context.Operation.Syntax.GetLocation();
            context.ReportDiagnostic(Diagnostic.Create(Rules.SkippedMigration, place, type.Name));
        }
    }

    // The name of an explicit implementation starts with its interface.
    private static bool IsMigration(ISymbol member) =>
        member is IPropertySymbol { IsStatic: true }
        && member.Name.Split('.').Last() == "Migration";
}
