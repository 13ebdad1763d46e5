using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Waverless.Generators.Imports;
using Waverless.Generators.Models;
using Waverless.Generators.Reading;
using Waverless.Generators.Reading.Clients;
using Waverless.Generators.Reading.Jobs;
using Waverless.Generators.Writing;

namespace Waverless.Generators;

/// <summary>
/// Generates code that adds the functions of classes with <c>[Functions]</c>, and jobs, to a node.
/// <c>AddGeneratedFunctions()</c> adds all functions of the assembly, and <c>Add{Class}()</c> adds
/// those of one class. In a program that calls neither, <c>AddWaverless</c> adds all functions.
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
        var project = Project.Of(context);
        var classes = project.SelectMany(ReadClasses);
        var sets = classes
            .Select(static (read, _) => read.Set)
            .Where(static set => set is not null)
            .Select(static (set, _) => set!)
            .WithTrackingName(SetsStep);
        context.RegisterSourceOutput(
            sets,
            static (output, set) => output.AddSource($"{HintOf(set)}.g.cs", SetWriter.Write(set))
        );
        var clients = Clients(context, project);
        var added = sets.Collect().Combine(clients.Collect());
        RegisterInterceptors(context, project.Combine(added));
        context.RegisterSourceOutput(
            added.Combine(context.CompilationProvider.Select(SeesOtherFunctions)),
            static (output, input) =>
            {
                var (all, hasRival) = input;
                if (!all.Left.IsEmpty || !all.Right.IsEmpty)
                {
                    output.AddSource(
                        "WaverlessGeneratedFunctions.g.cs",
                        AddAllWriter.Write(all.Left, all.Right, hasRival)
                    );
                }
            }
        );
        context.RegisterSourceOutput(
            classes
                .SelectMany(static (read, _) => read.Findings)
                .Combine(TrimmingGenerator.IsTrimmed(context))
                .Where(static one => one.Right || one.Left.Descriptor != Rules.TrimmedNeedsJson),
            static (output, one) => output.ReportDiagnostic(one.Left.ToDiagnostic())
        );
        context.RegisterSourceOutput(
            classes.SelectMany(static (read, _) => read.Declared).Collect(),
            static (output, all) => ReportDuplicates(output, all)
        );
        context.RegisterSourceOutput(
            project.SelectMany(FindOrphans),
            static (output, finding) => output.ReportDiagnostic(finding.ToDiagnostic())
        );
        ReportUnused(context, project.Combine(sets.Collect()));
    }

    private static bool SeesOtherFunctions(Compilation compilation, CancellationToken ct) =>
        compilation
            .GetTypesByMetadataName(AddAllWriter.Class)
            .Any(type => compilation.IsSymbolAccessibleWithin(type, compilation.Assembly));

    private static void ReportUnused(
        IncrementalGeneratorInitializationContext context,
        IncrementalValueProvider<(Project, ImmutableArray<FunctionSet>)> all
    )
    {
        var isTest = context.AnalyzerConfigOptionsProvider.Select(
            static (options, _) => TrimmingGenerator.IsSet(options, "IsTestProject")
        );
        context.RegisterSourceOutput(
            all.Combine(isTest)
                .SelectMany(
                    static (input, ct) =>
                    {
                        var ((project, sets), isTest) = input;
                        var unadded = isTest
                            ? []
                            : new HostCallReader(project, sets, ct).FindUnadded();
                        return unadded.Concat(UnusedSettings.Find(project, isTest, ct));
                    }
                ),
            static (output, diagnostic) => output.ReportDiagnostic(diagnostic)
        );
    }

    private static IEnumerable<ClassReadResult> ReadClasses(Project project, CancellationToken ct)
    {
        var marked = project
            .Find<TypeDeclarationSyntax>(Names.Functions, ct)
            .Select(ClassReader.Read);
        var services = project.Find<SyntaxNode>(Names.Job, ct).Select(ClassReader.ReadOfJob);
        return marked.Concat(services.OfType<ClassReadResult>());
    }

    private static void RegisterInterceptors(
        IncrementalGeneratorInitializationContext context,
        IncrementalValueProvider<(
            Project,
            (ImmutableArray<FunctionSet>, ImmutableArray<ClientModel>)
        )> all
    ) =>
        context.RegisterSourceOutput(
            all.Select(
                static (input, ct) =>
                {
                    var (project, (sets, clients)) = input;
                    return sets.IsEmpty && clients.IsEmpty
                        ? default
                        : new HostCallReader(project, sets, ct).Read();
                }
            ),
            static (output, calls) =>
            {
                if (calls.Count > 0)
                {
                    output.AddSource("Waverless.AddWaverless.g.cs", InterceptorWriter.Write(calls));
                }
            }
        );

    private static IncrementalValuesProvider<ClientModel> Clients(
        IncrementalGeneratorInitializationContext context,
        IncrementalValueProvider<Project> project
    )
    {
        var read = project.SelectMany(
            static (one, ct) =>
                one.Find<ClassDeclarationSyntax>(Names.Client, ct).Select(ClientReader.Read)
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

    private static IEnumerable<Finding> FindOrphans(Project project, CancellationToken ct) =>
        from trigger in Names.TriggerAttributes
        from found in project.Find<MethodDeclarationSyntax>(trigger, ct)
        where IsOrphan(found.Symbol)
        select Finding.At(
            Rules.NoClass,
            found.Symbol.Locations.FirstOrDefault(),
            found.Symbol.Name
        );
}
