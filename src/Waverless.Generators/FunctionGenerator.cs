using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Models;
using Waverless.Generators.Reading;
using Waverless.Generators.Reading.Clients;
using Waverless.Generators.Reading.Jobs;
using Waverless.Generators.Writing;

namespace Waverless.Generators;

/// <summary>
/// Generates code that adds the functions of classes with <c>[Functions]</c>, and jobs, to a node.
/// <c>AddGeneratedFunctions()</c> adds all functions of the assembly, and <c>Add{Class}()</c> adds
/// those of one class.
/// </summary>
[Generator(LanguageNames.CSharp)]
public sealed class FunctionGenerator : IIncrementalGenerator
{
    /// <summary>
    /// Tracking name of an incremental generator step. Tests use it to check that the step produces
    /// no new output if no function has changed.
    /// </summary>
    internal const string SetsStep = "Sets";

    /// <inheritdoc/>
    public void Initialize(IncrementalGeneratorInitializationContext context)
    {
        var classes = Classes(context);
        var sets = classes
            .Select(static (read, _) => read.Set)
            .Where(static set => set is not null)
            .Select(static (set, _) => set!)
            .WithTrackingName(SetsStep);
        context.RegisterSourceOutput(
            sets,
            static (output, set) => output.AddSource($"{HintOf(set)}.g.cs", SetWriter.Write(set))
        );
        var clients = Clients(context);
        context.RegisterSourceOutput(
            sets.Collect().Combine(clients.Collect()),
            static (output, all) =>
            {
                if (!all.Left.IsEmpty || !all.Right.IsEmpty)
                {
                    output.AddSource(
                        "WaverlessGeneratedFunctions.g.cs",
                        AddAllWriter.Write(all.Left, all.Right)
                    );
                }
            }
        );
        context.RegisterSourceOutput(
            classes
                .SelectMany(static (read, _) => read.Findings)
                .Combine(TrimmingGenerator.IsTrimmed(context))
                .Where(static one => one.Right || one.Left.Descriptor != Rules.JobsNeedJson),
            static (output, one) => output.ReportDiagnostic(one.Left.ToDiagnostic())
        );
        context.RegisterSourceOutput(
            classes.SelectMany(static (read, _) => read.Declared).Collect(),
            static (output, all) => ReportDuplicates(output, all)
        );
        foreach (var trigger in Names.TriggerAttributes)
        {
            RegisterOrphanCheck(context, trigger);
        }
    }

    private static IncrementalValuesProvider<ClassReadResult> Classes(
        IncrementalGeneratorInitializationContext context
    )
    {
        var marked = context.SyntaxProvider.ForAttributeWithMetadataName(
            Names.Functions,
            static (node, _) => node is TypeDeclarationSyntax,
            static (found, _) => ClassReader.Read(found)
        );
        var services = context.SyntaxProvider.ForAttributeWithMetadataName(
            Names.Job,
            static (_, _) => true,
            static (found, _) => ClassReader.ReadOfJob(found)
        );
        return marked
            .Collect()
            .Combine(services.Collect())
            .SelectMany(static (all, _) => all.Left.Concat(all.Right.OfType<ClassReadResult>()));
    }

    private static IncrementalValuesProvider<ClientModel> Clients(
        IncrementalGeneratorInitializationContext context
    )
    {
        var read = context.SyntaxProvider.ForAttributeWithMetadataName(
            Names.Client,
            static (node, _) => node is ClassDeclarationSyntax,
            static (found, _) => ClientReader.Read(found)
        );
        var clients = read.Select(static (one, _) => one.Client)
            .Where(static client => client is not null)
            .Select(static (client, _) => client!);
        context.RegisterSourceOutput(
            clients,
            static (output, client) =>
                output.AddSource(
                    $"{client.Type["global::".Length..]}.Client.g.cs",
                    ClientWriter.Write(client)
                )
        );
        context.RegisterSourceOutput(
            read.Select(static (one, _) => one.Finding)
                .Where(static finding => finding is not null),
            static (output, finding) => output.ReportDiagnostic(finding!.ToDiagnostic())
        );
        return clients;
    }

    private static string HintOf(FunctionSet set) =>
        set.Namespace.Length == 0 ? set.GeneratedName : $"{set.Namespace}.{set.GeneratedName}";

    private static void ReportDuplicates(
        SourceProductionContext output,
        IReadOnlyCollection<DeclaredAddress> declared
    )
    {
        foreach (var same in declared.GroupBy(one => one.Address).Where(group => group.Count() > 1))
        {
            foreach (var one in same)
            {
                var finding = new Finding(
                    Rules.DuplicateAddress,
                    one.LocationData,
                    new EquatableArray<string>([same.Key, $"{same.Count()}"])
                );
                output.ReportDiagnostic(finding.ToDiagnostic());
            }
        }
    }

    // An abstract type with jobs can have [Functions], but no other functions.
    private static bool IsOrphan(ISymbol method) =>
        method.Find(Names.Job) is null
        && (
            method.ContainingType?.Find(Names.Functions) is null
            || method.ContainingType is { IsAbstract: true, IsStatic: false } type
                && JobReader.MethodsOf(type).Any()
        );

    private static void RegisterOrphanCheck(
        IncrementalGeneratorInitializationContext context,
        string trigger
    ) =>
        context.RegisterSourceOutput(
            context
                .SyntaxProvider.ForAttributeWithMetadataName(
                    trigger,
                    static (node, _) => node is MethodDeclarationSyntax,
                    static (found, _) =>
                        IsOrphan(found.TargetSymbol)
                            ? Finding.At(
                                Rules.NoClass,
                                found.TargetSymbol.Locations.FirstOrDefault(),
                                found.TargetSymbol.Name
                            )
                            : null
                )
                .Where(static finding => finding is not null),
            static (output, finding) => output.ReportDiagnostic(finding!.ToDiagnostic())
        );
}
