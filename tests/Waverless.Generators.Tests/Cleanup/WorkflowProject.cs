using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;
using Microsoft.CodeAnalysis.Diagnostics;
using Waverless.CodeFixes;
using Waverless.Generators.Workflows;

namespace Waverless.Generators.Cleanup;

/// <summary>A project with workflow code, as an editor analyzes and fixes it.</summary>
internal sealed class WorkflowProject(string source) : FixAllContext.DiagnosticProvider
{
    private const string Common = """
        global using System;
        global using System.Collections.Generic;
        global using System.Linq;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.Extensions.DependencyInjection;
        global using Waverless.Hosting;
        global using Waverless.Outputs;
        global using static Flows;
        global using WorkflowContext = Waverless.Workflows.WorkflowContext;
        using Waverless.Workflows;

        interface IStage { Task Undo(WorkflowContext flow); }

        static class Flows
        {
            public static Task Work() => Task.CompletedTask;
            public static Task<bool> Ask(WorkflowContext flow) => flow.Call<bool>("ask", 1);
            public static async ValueTask<bool> Value(WorkflowContext flow) => await Ask(flow);
            public static void Audit(this WorkflowContext flow) => flow.Write(new());
            public static string Describe(WorkflowContext flow) => flow.Id;
            public static Task Safe(WorkflowContext flow) => flow.Cleanup(() => Ask(flow));
            public static Task Shield(WorkflowContext flow, Func<Task> run) => flow.Cleanup(run);
            public static async Task Twice(Func<Task> run) { await run(); await run(); }
            public static async IAsyncEnumerable<bool> All(WorkflowContext f) { yield return await Ask(f); }
        }
        """;

    private static readonly Project Empty = CreateProject();
    private static readonly CleanupFixProvider Fixes = new();

    private Document _document = Empty.AddDocument("Sample.cs", source);
    private IEnumerable<Diagnostic>? _findings;

    /// <summary>Puts statements into a workflow, and other code into its class.</summary>
    /// <remarks>TRY is a block with a call, UNDO is another call, and OCE is the cancellation.</remarks>
    public static WorkflowProject Of(string code)
    {
        var members = code.Split(' ')[0] is "class" or "struct" or "readonly" or "private"
            ? code
            : "public async Task<int> Run(WorkflowContext flow, string id, List<string> ids, bool ok) "
                + $"{{ {code} return 0; }}";
        return new(Expand($"using Waverless.Workflows; class Sample {{ {members} }}"));
    }

    public static string Expand(string code) =>
        code.Replace("TRY", "try { await flow.Call('do'); }")
            .Replace("UNDO", "flow.Call('undo')")
            .Replace("OCE", "OperationCanceledException")
            .Replace('\'', '"');

    public async Task<string> ReadAsync() => $"{await _document.GetTextAsync()}";

    /// <summary>Checks that the code compiles, and returns the ids of the analyzer's findings.</summary>
    public async Task<string> CheckAsync()
    {
        var model = await _document.GetSemanticModelAsync();
        var problems = model!
            .GetDiagnostics()
            .Where(one =>
                one.Severity >= DiagnosticSeverity.Warning && one.Id is not ("CS1701" or "CS1998")
            )
            .ToList();
        Assert.True(problems.Count == 0, $"{string.Join('\n', problems)}\n{await ReadAsync()}");
        return string.Join(' ', (_findings ??= await FindAsync()).Select(one => one.Id).Distinct());
    }

    /// <summary>Applies one of the fixes that the first finding offers.</summary>
    public async Task FixAsync(int choice = 0, bool isAll = true)
    {
        var first = (await GetDocumentDiagnosticsAsync(_document, default)).First();
        var actions = new List<CodeAction>();
        await Fixes.RegisterCodeFixesAsync(
            new(_document, first, (one, _) => actions.Add(one), default)
        );
        var action = actions[choice];
        if (isAll)
        {
            action = await Fixes
                .GetFixAllProvider()
                .GetFixAsync(
                    new(
                        _document,
                        Fixes,
                        FixAllScope.Solution,
                        action.EquivalenceKey,
                        [first.Id],
                        this,
                        default
                    )
                );
        }

        await ApplyAsync(action);
    }

    /// <summary>Applies the fix for a late compensation. Returns false if no fix is offered.</summary>
    public async Task<bool> TryFixCompensationAsync()
    {
        var actions = new List<CodeAction>();
        await new CompensationFixProvider().RegisterCodeFixesAsync(
            new(_document, (await FindAsync()).Single(), (one, _) => actions.Add(one), default)
        );
        await ApplyAsync(actions.SingleOrDefault());
        return actions.Count > 0;
    }

    public override Task<IEnumerable<Diagnostic>> GetDocumentDiagnosticsAsync(
        Document document,
        CancellationToken cancellationToken
    ) => GetAllDiagnosticsAsync(document.Project, cancellationToken);

    public override Task<IEnumerable<Diagnostic>> GetProjectDiagnosticsAsync(
        Project project,
        CancellationToken cancellationToken
    ) => Task.FromResult<IEnumerable<Diagnostic>>([]);

    public override async Task<IEnumerable<Diagnostic>> GetAllDiagnosticsAsync(
        Project project,
        CancellationToken cancellationToken
    ) => (_findings ??= await FindAsync()).Where(one => one.Severity == DiagnosticSeverity.Error);

    private async Task ApplyAsync(CodeAction? action)
    {
        foreach (var change in action is null ? [] : await action.GetOperationsAsync(default))
        {
            _document = ((ApplyChangesOperation)change).ChangedSolution.GetDocument(_document.Id)!;
            _findings = null;
        }
    }

    // An editor offers fixes only for findings that the analysis of a single file returns.
    private async Task<IEnumerable<Diagnostic>> FindAsync()
    {
        var model = (await _document.GetSemanticModelAsync())!;
        var crashes = new List<Exception>();
        var options = new CompilationWithAnalyzersOptions(
            new AnalyzerOptions([]),
            (crash, _, _) => crashes.Add(crash),
            concurrentAnalysis: false,
            logAnalyzerExecutionTime: false
        );
        var findings = await model
            .Compilation.WithAnalyzers([new WorkflowAnalyzer()], options)
            .GetAnalyzerSemanticDiagnosticsAsync(model, null, default);
        Assert.Empty(crashes);
        return findings.OrderBy(one => one.Location.SourceSpan.Start);
    }

    private static Project CreateProject()
    {
        var template = Compiled.Compile("");
        return new AdhocWorkspace()
            .AddProject("Sample", LanguageNames.CSharp)
            .WithCompilationOptions(template.Options)
            .WithMetadataReferences(template.References)
            .AddDocument("Common.cs", Common)
            .Project;
    }
}
