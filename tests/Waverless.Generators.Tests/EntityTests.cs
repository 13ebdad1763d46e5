using Microsoft.CodeAnalysis;

namespace Waverless.Generators;

/// <summary>The members of entities, and the errors for invalid ones.</summary>
public sealed class EntityTests
{
    private const string Usings = "using Waverless.Entities;\n";

    [Fact]
    public void An_entity_gets_its_key_json_and_indexes() =>
        SnapshotTests.Check(
            "Entity",
            Usings
                + """
                namespace Acme.Shop;

                [Entity("cart_{Customer}/{Number}")]
                [Index(nameof(State), nameof(Changed))]
                public partial record Cart(
                    string Customer, int Number, [property: Index] DateTimeOffset Changed,
                    DayOfWeek? State = DayOfWeek.Friday, decimal Total = 1.5m, string Text = "a\"b")
                {
                    public string? Note { get; init; }
                    public bool IsLarge => Total > 100;
                }
                """
        );

    [Fact]
    public void Code_for_an_entity_with_a_json_context_and_its_function_matches_the_snapshot() =>
        SnapshotTests.Check(
            "EntityWithContext",
            Usings
                + """
                using System.Text.Json;
                using System.Text.Json.Serialization;
                using System.Text.Json.Serialization.Metadata;

                [Entity("event_{Id}", Json = typeof(EventJson))]
                internal sealed partial class Happening
                {
                    [Index] public Guid Id { get; set; }
                    public List<string> Names { get; set; } = [];
                }

                [JsonSerializable(typeof(Happening))]
                internal sealed class EventJson() : JsonSerializerContext(null)
                {
                    public static EventJson Default { get; } = new();
                    protected override JsonSerializerOptions? GeneratedSerializerOptions => null;
                    public override JsonTypeInfo? GetTypeInfo(Type type) => null;
                }

                [Functions("a")]
                internal static class Jobs
                {
                    [Function, Writes<Happening>, Reads<Happening>]
                    public static void Count(FunctionContext context) { }
                }
                """
        );

    /// <summary>
    /// Rules with a declaration that violates them, and a part of the message.
    /// </summary>
    public static TheoryData<string, string, string> Declarations =>
        new()
        {
            { "WVL017", "record A(int Id);", "it must be partial" },
            { "WVL017", "partial record A<T>(int Id);", "it must not be generic" },
            { "WVL017", "partial record A(int Id, object More);", "'More' has the type 'object'" },
            { "WVL018", "partial record A(int Key);", "names the property 'Id'" },
            { "WVL018", "partial record A(double Id);", "contains 'Id' of type 'double'" },
            { "WVL018", "partial record A(string? Id);", "contains 'Id' of type 'string?'" },
            { "WVL019", "[Index(\"B\")] partial record A(int Id);", "'B', which is not a" },
            {
                "WVL019",
                "partial record A([property: Index(IgnoreCase = true)] int Id);",
                "sets IgnoreCase"
            },
            { "WVL040", "partial record A(int Id) { public object[]? X; }", "is not stored" },
            { "WVL019", "[Index] partial record A(int Id);", "must name properties" },
            {
                "WVL019",
                "[Index(\"Id\")] partial record A([property: Index] int Id);",
                "exists already"
            },
        };

    [Theory]
    [MemberData(nameof(Declarations))]
    public void A_wrong_declaration_is_reported(string id, string declaration, string reason)
    {
        var compiled = Compiled.Of($"{Usings}[Entity(\"a_{{Id}}\")] {declaration}");

        var finding = Assert.Single(compiled.Findings);
        Assert.Equal(id, finding.Id);
        Assert.Contains(reason, finding.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{Id}", "must begin with literal text")]
    [InlineData("a_", "must contain the name of a property")]
    [InlineData("a_{}", "without the name")]
    [InlineData("a_{*Id}", "must not contain '*'")]
    [InlineData("a_{Id}{Id}", "twice")]
    public void A_wrong_key_is_an_error(string key, string reason)
    {
        var compiled = Compiled.Of($"{Usings}[Entity(\"{key}\")] partial record A(int Id);");

        var finding = Assert.Single(compiled.Findings);
        Assert.Equal("WVL018", finding.Id);
        Assert.Contains(reason, finding.GetMessage(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_query_by_a_property_without_an_index_does_not_compile()
    {
        var compiled = Compiled.Of(
            Usings
                + """
                [Entity("a_{Id}")] partial record A(int Id, string Name);
                class C { object M(EntityQuery<A> query) => query.Where(A.By.Name == "x"); }
                """
        );

        var error = Assert.Single(compiled.Complaints);
        Assert.Equal(DiagnosticSeverity.Error, error.Severity);
        Assert.Contains("A.Name has no index. Add [Index]", error.GetMessage());
    }

    [Theory]
    [InlineData("WVL060", "Id", "int Id, string T", "add '{T}' to the key")]
    [InlineData(
        "WVL060",
        "T",
        "[property: Index(IgnoreCase = true)] string T",
        "remove IgnoreCase"
    )]
    [InlineData(
        "WVL061",
        "T",
        "int T, [property: Index(IsUnique = true)] int N",
        "[Index(nameof(T), nameof(N), IsUnique = true)]"
    )]
    public void A_wrong_partition_key_is_an_error(
        string id,
        string part,
        string members,
        string fix
    )
    {
        var compiled = Compiled.Of(
            $"{Usings}[Entity(\"a_{{{part}}}\", PartitionBy = \"T\")] partial record A({members});"
        );

        var finding = Assert.Single(compiled.Findings);
        Assert.Equal(id, finding.Id);
        Assert.Contains(fix, finding.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData(", PartitionBy = null", 1)]
    public void An_entity_inherits_the_partition_key_of_its_base_type(string setting, int errors)
    {
        var compiled = Compiled.Of(
            Usings
                + $$"""
                [Entity("a_{T}", PartitionBy = nameof(T))] partial record A(Guid T);
                [Entity("b_{Id}_{T}"{{setting}})] partial record B(Guid T, int Id) : A(T);
                class C { object M(EntityQuery<B> query) => query.Where(B.By.T == Guid.Empty); }
                """
        );

        Assert.Empty(compiled.Findings);
        Assert.Equal(
            errors,
            compiled.Complaints.Count(one => one.Severity == DiagnosticSeverity.Error)
        );
    }

    [Fact]
    public void An_index_of_a_subtype_causes_a_warning()
    {
        var compiled = Compiled.Of(
            Usings
                + """
                [Entity("a_{Id}"), System.Text.Json.Serialization.JsonDerivedType(typeof(B), "b")]
                partial record A(int Id);
                record B(int Id, [property: Index] int N) : A(Id);
                class C { object M() => A.KeyOf(1); }
                """
        );

        Assert.Equal(
            DiagnosticSeverity.Warning,
            Assert.Single(compiled.Findings, one => one.Id == "WVL062").Severity
        );
        Assert.Empty(compiled.Complaints);
    }
}
