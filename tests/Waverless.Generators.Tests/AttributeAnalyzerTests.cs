using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

/// <summary>Attributes that the host cannot see or apply.</summary>
public sealed class AttributeAnalyzerTests
{
    public const string Rule = "WVL037";

    [Theory]
    [InlineData("flow.Step(\"api\", () => mail.Send())", "add [Limit(\"api\")]")]
    [InlineData("w.AddFunction(\"a/f\", (IMail m) => m.Send())", "direct call of 'Send'")]
    [InlineData(
        "flow.Step(\"s\", [Retry] () => Task.Delay(1))",
        "[Retry] does not apply to a step"
    )]
    [InlineData("flow.Step(\"s\", F); Task F() => new Mail().Send()", "direct call of 'Send'")]
    [InlineData("flow.Step(\"s\", F); [Limit(\"api\")] Task F() => new Mail().Send()", null)]
    [InlineData("flow.Step(\"s\", mail.Send)", null)]
    [InlineData("flow.Step(\"s\", [Limit(\"api\")] () => mail.Send())", null)]
    [InlineData("w.AddFunction(\"a/f\", () => mail.Send(), f => f.Limit(\"api\"))", null)]
    [InlineData("mail.Send()", null)]
    [InlineData("0; [QueueTrigger] Task F(Mail m) => m.Send()", "direct call of 'Send'")]
    public async Task An_attribute_without_an_effect_is_reported(string code, string? message)
    {
        var compilation = Compiled.Compile(
            $$"""
            using Waverless.Hosting;
            using Waverless.Workflows;
            interface IMail { [Limit("api")] Task Send(); }
            class Mail : IMail { public Task Send() => Task.CompletedTask; }
            class C { object Add(IWaverlessBuilder w, WorkflowContext flow, Mail mail) => {{code}}; }
            """
        );

        var found = await compilation
            .WithAnalyzers([new AttributeAnalyzer()])
            .GetAllDiagnosticsAsync(TestContext.Current.CancellationToken);

        var warnings = found.Where(one =>
            one.Severity >= DiagnosticSeverity.Warning && one.Id != "CS1701"
        );
        Assert.Equal(message is null ? [] : [Rule], warnings.Select(one => one.Id));
        Assert.All(
            warnings,
            one => Assert.Contains(message!, one.GetMessage(CultureInfo.InvariantCulture))
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_trimmed_program_keeps_the_methods_that_pass_on_attributes(bool isTrimmed)
    {
        var ct = TestContext.Current.CancellationToken;
        var library = Compiled.Compile(
            "public interface IMail { [Limit(\"a\")] void Send(); void Other(); }"
        );
        var program = Compiled
            .Compile(
                "namespace N; class C { abstract class B<T> { public abstract void F([Sensitive] T x); } }"
            )
            .AddReferences(library.WithAssemblyName("Library").ToMetadataReference());

        var driver = CSharpGeneratorDriver
            .Create(
                [new TrimmingGenerator().AsSourceGenerator()],
                optionsProvider: new BuildProperty("EnableTrimAnalyzer", isTrimmed)
            )
            .RunGenerators(program, ct);

        var kept = driver
            .GetRunResult()
            .GeneratedTrees.SelectMany(tree => tree.ToString().Split("DynamicDependency(").Skip(1))
            .Select(text => text.Split(')')[0].Replace("\"", ""));
        Assert.Equal(isTrimmed ? ["Send, IMail, Library", "F, N.C.B`1, Sample"] : [], kept);
    }
}
