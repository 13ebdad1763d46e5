using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Imports;
using Waverless.Generators.Reading;
using Waverless.Generators.Reading.Entities;
using Waverless.Generators.Writing;

namespace Waverless.Generators;

/// <summary>
/// Generates the code for the keys, JSON serialization and indexes of each type with
/// <c>[Entity]</c>, including the members <c>KeyOf</c> and <c>By</c>.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class EntityGenerator : IIncrementalGenerator
{
    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var project = Project.Of(context);
        context.RegisterSourceOutput(
            project.SelectMany(MisplacedIndexes.Find),
            static (output, diagnostic) => output.ReportDiagnostic(diagnostic)
        );
        var read = project.SelectMany(
            static (one, ct) =>
                one.Find<TypeDeclarationSyntax>(Names.Entity, ct).Select(EntityReader.Read)
        );
        context.RegisterSourceOutput(
            read.Select(static (one, _) => one.Entity),
            static (output, entity) =>
            {
                if (entity is not null)
                {
                    var name = entity.Type["global::".Length..].Replace("@", "");
                    output.AddSource($"{name}.Entity.g.cs", EntityWriter.Write(entity));
                }
            }
        );
        context.RegisterSourceOutput(
            read.SelectMany(static (one, _) => one.Findings),
            static (output, finding) => output.ReportDiagnostic(finding.ToDiagnostic())
        );
        var isNative = context.AnalyzerConfigOptionsProvider.Select(
            static (options, _) => TrimmingGenerator.IsSet(options, "PublishAot")
        );
        context.RegisterSourceOutput(
            read.SelectMany(static (one, _) => one.NativeFindings)
                .Combine(isNative)
                .Where(static one => one.Right),
            static (output, finding) => output.ReportDiagnostic(finding.Left.ToDiagnostic())
        );
    }
}
