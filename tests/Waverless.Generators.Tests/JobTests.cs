using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

public sealed class JobTests
{
    private const string Usings = "using Waverless.Jobs.Methods;\n";

    public static string[] Rules => ["WVL080", "WVL081", "WVL082", "WVL083", "WVL095"];

    [Theory]
    [InlineData(
        "interface IMail { [Job] void Send(string to, int? copies = 2, Order? order = null); }"
    )]
    [InlineData(
        "public class Mail { [Job] internal void Send(double x = double.NaN, float y = 1.5f) { } }"
    )]
    [InlineData(
        "public interface IMail { [Job] void Send(); } class Mail { [Job] public void Try() { } }"
    )]
    [InlineData(
        "static class Mail { [Job] public static ValueTask<int> @class(int @int, int stored) => default; }"
    )]
    [InlineData(
        "abstract class Mail { [Job] public abstract Task Send(DayOfWeek day = DayOfWeek.Friday); }"
    )]
    [InlineData(
        "class A { public class Mail { [Job] public void Send(Guid id = default, "
            + "string context = \"\\\"\") { } } }"
    )]
    [InlineData(
        "partial class Mail { [Job] public partial void Send(); public partial void Send() { } }"
    )]
    [InlineData(
        "partial class Mail { public partial void Send(); [Job] public partial void Send() { } }"
    )]
    [InlineData(
        "namespace N; record Mail { [Job(IsExclusive = true)] public void Send(List<int[]> a) { } }"
    )]
    [InlineData(
        "interface IMail { [Job, Function(TimeoutMs = 5), Timer(\"1h\"), Sends(\"a/b\")] void Send(); }"
    )]
    [InlineData(
        "[Functions(\"a\")] class Mail { [Job] public void Send(Order o) { } [Function] public void F() { } }"
    )]
    [InlineData(
        "[Functions(\"a\", Json = typeof(ShopJson))] interface IMail { [Job] Receipt Send(Order o); }"
    )]
    [InlineData(
        "[Functions(\"a\", Json = typeof(ShopJson))] interface IMail { [Job] int Send(Order o, Uri u); }"
    )]
    [InlineData(
        "interface I { static abstract int F(); } interface J : I; class Mail : J { public "
            + "static int F() => 0; [Job] public void Send() { } }"
    )]
    public void The_code_of_a_job_compiles_without_warnings(string source)
    {
        var compiled = Compiled.Of(Usings + source);

        Assert.Empty(compiled.Findings);
        Assert.Empty(compiled.Complaints);
        Assert.Contains(compiled.Files.Values, text => text.Contains("MailJobs"));
    }

    [Theory]
    [InlineData("class A { [Job] void F() { } }", "WVL080", "public or internal")]
    [InlineData("class A { [Job] public async void F() { } }", "WVL080", "async void")]
    [InlineData("interface IA { [Job] void F<T>(); }", "WVL080", "generic")]
    [InlineData("class A { void G() { [Job] void F() { } F(); } }", "WVL080", "ordinary method")]
    [InlineData("interface IA { [Job, HttpTrigger] void F(); }", "WVL080", "[HttpTrigger]")]
    [InlineData("interface IA<T> { [Job] void F(); }", "WVL001", "generic")]
    [InlineData("struct A { [Job] public void F() { } }", "WVL001", "class or an interface")]
    [InlineData("interface IA { [Job] void F(); } class AJobs;", "WVL001", "'AJobs', which exists")]
    [InlineData("interface IA { [Job] void F(IServiceProvider a); }", "WVL010", "[Inject]")]
    [InlineData("interface IA { [Job] void F(List<object> a); }", "WVL010", "cannot store")]
    [InlineData("interface IA { [Job] void F(Action a); }", "WVL010", "cannot store")]
    [InlineData(
        "interface IA { [Job] void F(System.IO.MemoryStream a); }",
        "WVL010",
        "cannot store"
    )]
    [InlineData(
        "interface IA { [Job] void F(System.Security.Claims.ClaimsPrincipal a); }",
        "WVL010",
        "cannot store"
    )]
    [InlineData("interface IA { [Job] void F(out int a); }", "WVL010", "ref, out or in")]
    [InlineData("interface IA { [Job, Timer(\"1h\")] void F(int a); }", "WVL010", "default value")]
    [InlineData("interface IA { [Job] Action F(); }", "WVL014", "expected")]
    [InlineData(
        "interface IA { [Job] void F(); [Job] void F(int a); }",
        "WVL004",
        "[Function(\"name\")]"
    )]
    [InlineData(
        "[Functions(\"a\")] interface IA { [Job] void F(); [Function] void G(); }",
        "WVL002",
        "'G'"
    )]
    public void An_invalid_job_is_reported(string source, string rule, string text)
    {
        var findings = Compiled.Of(Usings + source).Findings;

        Assert.NotEmpty(findings);
        Assert.All(findings, one => Assert.Equal(rule, one.Id));
        Assert.Contains(text, findings[0].GetMessage(null));
    }

    [Theory]
    [InlineData("interface IA { [Job] void F(int a); }", "WVL081")]
    [InlineData(
        "[Functions(\"a\", Json = typeof(ShopJson))] interface IA { [Job] void F(int a); }",
        "WVL081"
    )]
    [InlineData("[Functions(\"a\")] class A { [QueueTrigger] public void F(int a) { } }", "WVL081")]
    [InlineData("[Functions(\"a\")] class A { [Function] public int F() => 1; }", "WVL081")]
    [InlineData("[Functions(\"a\")] class A { [Function] public void F(int a) { } }", null)]
    [InlineData("interface IA { [Job] string F(CancellationToken ct); }", null)]
    [InlineData(
        "[Functions(\"a\", Json = typeof(ShopJson))] interface IA { [Job] void F(Order a); }",
        null
    )]
    public void A_trimmed_program_needs_a_JSON_context_for_arguments(string source, string? rule)
    {
        var result = Compiled
            .Driver()
            .WithUpdatedAnalyzerConfigOptions(new BuildProperty("PublishTrimmed", true))
            .RunGenerators(Compiled.Compile(Usings + source), TestContext.Current.CancellationToken)
            .GetRunResult();

        Assert.Equal(rule, result.Diagnostics.SingleOrDefault()?.Id);
    }

    [Theory]
    [InlineData("[Retry(Attempts = 1)] public void F(int a) { }", "WVL082")]
    [InlineData("[Limit(\"a\")] void IA.F(int a) { }", "WVL082")]
    [InlineData("public void F([Sensitive] int a) { }", "WVL082")]
    [InlineData("public void F(int a) { AJobs.F(a); }", "WVL083")]
    [InlineData("public void F(int a) => AJobs.F(a);", "WVL083")]
    [InlineData("public void F(int a) { var call = AJobs.F(a); }", null)]
    public async Task Code_without_effect_on_a_job_is_reported(string member, string? rule)
    {
        var source =
            $$"""{{Usings}} interface IA { [Job] void F(int a); } class B : IA { {{member}} }""";

        var found = await Compiled
            .Of(source)
            .Output.WithAnalyzers([new JobAnalyzer()])
            .GetAnalyzerDiagnosticsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(rule, found.SingleOrDefault()?.Id);
    }

    [Theory]
    [InlineData("AJobs.F(1);", DiagnosticSeverity.Error)]
    [InlineData("new List<int>().ForEach(a => AJobs.F(a));", DiagnosticSeverity.Error)]
    [InlineData("Action refused = () => AJobs.F(1);", DiagnosticSeverity.Warning)]
    [InlineData("Enqueue(); JobCall Enqueue() => AJobs.F(1);", DiagnosticSeverity.Warning)]
    public async Task A_dropped_call_is_an_error_unless_the_code_can_be_correct(
        string code,
        DiagnosticSeverity severity
    )
    {
        var source =
            $$"""{{Usings}} interface IA { [Job] void F(int a); } class B { void G() { {{code}} } }""";

        var found = await Compiled
            .Of(source)
            .Output.WithAnalyzers([new JobAnalyzer()])
            .GetAnalyzerDiagnosticsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(("WVL083", severity), (Assert.Single(found).Id, found[0].Severity));
    }

    [Theory]
    [InlineData("class B : IA { public async void F() { } } class C : B;", "B.F")]
    [InlineData("class B : IA { async void IA.F() { } }", "B.F")]
    [InlineData("class B { public async void F() { } } class C : B, IA;", "B.F")]
    [InlineData(
        "class B : IA { public virtual void F() { } } class C : B { public override async void F() { } }",
        "C.F"
    )]
    [InlineData(
        "class B { [Job] public virtual void F() { } } class C : B { public override async void F() { } }",
        "C.F"
    )]
    [InlineData(
        "partial class B : IA { public partial void F(); public async partial void F() { } }",
        "B.F"
    )]
    [InlineData("class B : IA { void IA.F() { } public async void F() { } }", null)]
    [InlineData("class B : IA { public void F() { } public async void F(int a) { } }", null)]
    public async Task An_async_void_implementation_of_a_job_is_reported(
        string types,
        string? method
    )
    {
        var found = await Compiled
            .Of($$"""{{Usings}} interface IA { [Job] void F(); } {{types}}""")
            .Output.WithAnalyzers([new AsyncVoidAnalyzer()])
            .GetAnalyzerDiagnosticsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(
            method is null ? [] : [("WVL095", method)],
            found.Select(one => (one.Id, one.GetMessage(null).Split('\'')[1]))
        );
    }

    [Theory]
    [InlineData("")]
    [InlineData("namespace Shop.Tests;")]
    public void A_project_that_sees_the_internals_of_another_adds_its_own_functions(string space)
    {
        var ct = TestContext.Current.CancellationToken;
        var library = Compiled.Of(
            Usings
                + """
                [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("Sample")]
                interface IA { [Job] void F(); }
                """
        );
        var program = Compiled
            .Compile(
                $$"""
                {{Usings}} {{space}}
                interface IB { [Job] void F(); }
                class C { void Add(Waverless.Hosting.IWaverlessBuilder w) => w.AddGeneratedFunctions(); }
                """
            )
            .AddReferences(library.Output.WithAssemblyName("Library").ToMetadataReference());

        Compiled.Driver().RunGeneratorsAndUpdateCompilation(program, out var output, out _, ct);

        Assert.DoesNotContain(
            output.GetDiagnostics(ct),
            one => one.Severity == DiagnosticSeverity.Error
        );
        var tree = program.SyntaxTrees.Last();
        var call = tree.GetRoot(ct).DescendantNodes().OfType<InvocationExpressionSyntax>().Single();
        var method = output.GetSemanticModel(tree).GetSymbolInfo(call, ct).Symbol!;
        Assert.Equal("Sample", method.ContainingAssembly.Name);
    }
}
