using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Diagnostics;

namespace Waverless.Generators;

public sealed class RawEntityReadTests
{
    public static string[] Rules => ["WVL063"];

    [Theory]
    [InlineData("c.GetJsonAsync<Guest>(\"g_1\")", DiagnosticSeverity.Error)]
    [InlineData("s.GetJsonAsync<Guest?>($\"g_{c}\")", DiagnosticSeverity.Error)]
    [InlineData("s.GetJsonAsync<Guest>(Guest.KeyOf(1).Key)", DiagnosticSeverity.Error)]
    [InlineData("s.GetJsonAsync<Guest>(\"draft_\" + c)", DiagnosticSeverity.Warning)]
    [InlineData("s.GetJsonAsync<GuestV1>(\"g_1\")", null)]
    [InlineData("s.GetAsync(Guest.KeyOf(1))", null)]
    public async Task A_read_that_skips_a_migration_is_reported(
        string read,
        DiagnosticSeverity? severity
    )
    {
        var ct = TestContext.Current.CancellationToken;
        var source = Compiled.Compile(
            $$"""
            using Waverless.Entities;
            [Entity("g_{Id}")] partial record GuestV1(int Id, string Name);
            [Entity("g_{Id}")] partial record Guest(int Id, string LastName)
            {
                public static EntityMigration<Guest> Migration { get; } =
                    EntityMigration.From((GuestV1 old) => new Guest(old.Id, old.Name));
            }
            class C { async Task F(FunctionContext c, IKvStore s) { await {{read}}; } }
            """
        );
        CSharpGeneratorDriver
            .Create(
                [new EntityGenerator().AsSourceGenerator()],
                parseOptions: (CSharpParseOptions)source.SyntaxTrees.First().Options
            )
            .RunGeneratorsAndUpdateCompilation(source, out var compilation, out _, ct);

        var found = await compilation
            .WithAnalyzers([new RawEntityReadAnalyzer()])
            .GetAllDiagnosticsAsync(ct);

        Assert.Equal(
            severity is { } expected ? [(Rules[0], expected)] : [],
            found
                .Where(one => one.Severity >= DiagnosticSeverity.Warning)
                .Select(one => (one.Id, one.Severity))
        );
    }
}
