using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;
using Waverless.Generators.Reading;
using Waverless.Generators.Workflows;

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
        var call = (IInvocationOperation)context.Operation;
        var method = call.TargetMethod;
        if (
            method
                is {
                    Name: "GetJsonAsync",
                    ContainingAssembly.Name: "Waverless.Core",
                    TypeArguments.Length: 1
                }
            && method.TypeArguments[0] is var type
            && type.Find(Names.Entity) is { ConstructorArguments: [{ Value: string pattern }] }
            && type.GetMembers().Any(IsMigration)
        )
        {
            var key = call.Arguments.FirstOrDefault(one => one.Parameter?.Name == "key")?.Value;
            var isCertain = key is not null && IsKeyOfEntity(key, pattern.Split('{')[0]);
            context.ReportDiagnostic(Rules.SkippedMigration.At(call, isCertain, type.Name));
        }
    }

    /// <summary>Returns false if the key can hold a copy of the entity, which has no migration.</summary>
    private static bool IsKeyOfEntity(IOperation key, string prefix) =>
        key.WithoutConversions() switch
        {
            { ConstantValue: { HasValue: true, Value: string text } } => prefix.Length > 0
                && text.StartsWith(prefix, StringComparison.Ordinal),
            IInterpolatedStringOperation { Parts: [IInterpolatedStringTextOperation first, ..] } =>
                IsKeyOfEntity(first.Text, prefix),
            IBinaryOperation sum => IsKeyOfEntity(sum.LeftOperand, prefix),
            IPropertyReferenceOperation { Instance: { } owner } => IsKeyOfEntity(owner, prefix),
            var other => other.Type?.Name == "EntityKey",
        };

    // The name of an explicit implementation starts with its interface.
    private static bool IsMigration(ISymbol member) =>
        member is IPropertySymbol { IsStatic: true }
        && member.Name.Split('.').Last() == "Migration";
}
