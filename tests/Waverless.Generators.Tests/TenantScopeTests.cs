using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

public sealed class TenantScopeTests
{
    public static string[] Rules => ["WVL054"];

    [Theory]
    [InlineData(
        "using var s = TenantScope.Begin(t); foreach (var c in t) { yield return c; }",
        true
    )]
    [InlineData("using (TenantScope.BeginAcross()) yield return 1;", true)]
    [InlineData("using (TenantScope.Begin(t)) { } yield return 1;", false)]
    [InlineData("yield return 1; using var s = TenantScope.Begin(t); yield break;", false)]
    public async Task A_yield_in_an_open_scope_is_an_error(string code, bool isError)
    {
        var source = Compiled.Compile(
            $$"""
            using Waverless.Tenancy;
            class C { async System.Collections.Generic.IAsyncEnumerable<int> F(string t) { {{code}} } }
            """
        );

        var found = await source
            .WithAnalyzers([new TenantScopeAnalyzer()])
            .GetAllDiagnosticsAsync(TestContext.Current.CancellationToken);

        Assert.Equal(
            isError ? Rules : [],
            found.Where(one => one.Severity == DiagnosticSeverity.Error).Select(one => one.Id)
        );
    }
}
