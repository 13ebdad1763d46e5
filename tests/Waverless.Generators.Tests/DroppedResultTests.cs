using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

public sealed class DroppedResultTests
{
    public static string[] Rules => ["WVL041"];

    [Theory]
    [InlineData("await c.SaveAsync(new Unique(1)); await s.SetTextAsync(\"k\", \"\")", null)]
    [InlineData("await c.AddAsync(new Plain(1)); _ = await c.TryAddAsync(new Plain(1))", null)]
    [InlineData("await c.TryAddAsync(new Plain(1)).ConfigureAwait(false)", "WVL041")]
    [InlineData("await s.SaveAsync(new Unique(1)); await c.CommitAsync(new())", null)]
    [InlineData("await s.CommitAsync(new()).EnsureCommittedAsync()", null)]
    [InlineData("await c.TryAddAsync(new Plain(1))", "WVL041")]
    [InlineData("await s.CommitAsync(new())", "WVL041")]
    [InlineData("var b = new KvBatch().RequireAbsent(\"k\"); await c.CommitAsync(b)", "WVL041")]
    [InlineData("var b = new KvBatch(); b.RequireAbsent(\"k\"); await c.CommitAsync(b)", "WVL041")]
    [InlineData("await c.CommitAsync(new KvBatch().RequireAbsent(\"k\").Delete(\"l\"))", "WVL041")]
    [InlineData(
        "var b = new KvBatch(); _ = await c.CommitAsync(new KvBatch().RequireAbsent(\"k\")); "
            + "await c.CommitAsync(b)",
        null
    )]
    public async Task A_dropped_result_is_reported_if_it_can_be_a_refusal(string code, string? rule)
    {
        var ct = TestContext.Current.CancellationToken;
        var source = Compiled.Compile(
            $$"""
            using Waverless.Entities;
            [Entity("u_{Id}")] partial record Unique([property: Index(IsUnique = true)] int Id);
            [Entity("p_{Id}")] partial record Plain([property: Index] int Id);
            class C { async Task F(FunctionContext c, IKvStore s) { {{code}}; } }
            """
        );
        CSharpGeneratorDriver
            .Create(
                [new EntityGenerator().AsSourceGenerator()],
                parseOptions: (CSharpParseOptions)source.SyntaxTrees.First().Options
            )
            .RunGeneratorsAndUpdateCompilation(source, out var compilation, out _, ct);

        var found = await compilation
            .WithAnalyzers([new DroppedResultAnalyzer()])
            .GetAllDiagnosticsAsync(ct);

        Assert.Equal(
            rule is null ? [] : [(rule, DiagnosticSeverity.Error)],
            found
                .Where(one => one.Severity >= DiagnosticSeverity.Warning && one.Id != "CS1701")
                .Select(one => (one.Id, one.Severity))
        );
    }
}
