using Microsoft.CodeAnalysis;

namespace Waverless.Generators;

public sealed class DiagnosticTests
{
    /// <summary>
    /// Each rule with a method or class that violates it, and a part of the message.
    /// </summary>
    public static TheoryData<string, string, string> Methods =>
        new()
        {
            { "WVL003", "[Function(\"a/b\")] public void F() { }", "'a/b' contains a character" },
            { "WVL005", "[Function] private void F() { }", "public or internal" },
            { "WVL005", "[Function] public void F<T>() { }", "generic" },
            { "WVL005", "[Function] public async void F() => await Task.Yield();", "async Task" },
            {
                "WVL005",
                "[Waverless.Splitting.Split, Waverless.Splitting.Combine(\"G\")] "
                    + "public (int, long)[] F(string part) => [];",
                "long G(long a, long b)"
            },
            { "WVL006", "[Debounce(1, 1)] public void F() { }", "but no trigger" },
            { "WVL006", "[Reads(\"k\")] public void F() { }", "but no trigger" },
            {
                "WVL007",
                "[KvTrigger(\"k_{1}\")] public void F() { }",
                "'1', which is not a valid name"
            },
            {
                "WVL007",
                "[KvTrigger(\"k_{a}{b}\")] public void F(int a, int b) { }",
                "is ambiguous"
            },
            { "WVL007", "[Function, Reads(\"k_{\")] public void F() { }", "'k_{'" },
            { "WVL007", "[Function, Writes(\"@/x\")] public void F() { }", "names the app ''" },
            { "WVL007", "[Function, Deletes(\"\")] public void F() { }", "is empty" },
            { "WVL008", "[KvTrigger(\"k_{id}\")] public void F(string idd) { }", "'id'" },
            { "WVL009", "[KvTrigger(\"k_{id}\")] public void F(Order id) { }", "ISpanParsable" },
            {
                "WVL009",
                "[KvTrigger(\"k_{id}\"), KvTrigger(\"b\")] public void F(int id) { }",
                "nullable parameter"
            },
            { "WVL010", "[Function] public void F(ref int a) { }", "ref, out or in" },
            { "WVL010", "[Function] public void F(ReadOnlySpan<byte> a) { }", "byte[]" },
            { "WVL010", "[HttpTrigger(\"x/{a}\")] public void F(Order a) { }", "not IParsable" },
            { "WVL011", "[Function] public void F(Random random) { }", "[Inject]" },
            {
                "WVL011",
                "[Function] public void F(Random random) { }",
                "[JsonSerializable(typeof(Random))] to ShopJson"
            },
            { "WVL012", "[Function] public void F(byte[] a, Order b) { }", "'a' and 'b'" },
            {
                "WVL075",
                "[AllKeysTrigger(\"a_{}\", \"b\")] public void F() { }",
                "same placeholders"
            },
            {
                "WVL075",
                "[AllKeysTrigger(\"a_{}\", \"b_{}\", Count = 2)] public void F() { }",
                "one pattern"
            },
            { "WVL013", "[Function] public void F(KvKey key) { }", "[KvTrigger]" },
            { "WVL013", "[KvTrigger(\"k\")] public void F(Order order) { }", "GetJsonAsync" },
            {
                "WVL051",
                "[Function, PartitionBy(\"idd\")] public void F(Order o) { }",
                "matches no"
            },
            {
                "WVL051",
                "[Timer(\"1s\"), PartitionBy(\"id\")] public void F() { }",
                "from a timer"
            },
            {
                "WVL051",
                "[Workflow, PartitionBy(\"Id.X\")] public Task F(WorkflowContext w, Order o) => null!;",
                "'Id.X'"
            },
            {
                "WVL052",
                "[Function, PartitionBy(\"id\"), Writes(\"total\")] public void F(Order o) { }",
                "'total'"
            },
            { "WVL050", "[Workflow] public Task F() => null!;", "type WorkflowContext" },
            { "WVL050", "[Function] public Task F(WorkflowContext w) => null!;", "no [Workflow]" },
            { "WVL050", "[Workflow] public int F(WorkflowContext w) => 1;", "returns a Task" },
            {
                "WVL050",
                "[Workflow] public Task<Random> F(WorkflowContext w) => null!;",
                "typeof(Random)"
            },
            {
                "WVL050",
                "[Workflow] public Task F(WorkflowContext w, Random a) => null!;",
                "typeof(Random)"
            },
            {
                "WVL050",
                "[Workflow] public Task F(WorkflowContext w, Order a, string b) => null!;",
                "second input"
            },
            {
                "WVL050",
                "[Workflow] public Task F(WorkflowContext w, FunctionContext c) => null!;",
                "one invocation"
            },
            {
                "WVL050",
                "[Workflow] public Task F(WorkflowContext w, string a = \"x\") => null!;",
                "default value"
            },
            {
                "WVL050",
                "[Workflow, HttpTrigger(\"{a}\")] public Task F(WorkflowContext w, string a) => null!;",
                "only the payload"
            },
            {
                "WVL050",
                "[Workflow, KvTrigger(\"k\")] public Task F(WorkflowContext w, Order a) => null!;",
                "is the key"
            },
            {
                "WVL050",
                "[Workflow, Batch(2, 1)] public Task F(WorkflowContext w) => null!;",
                "[Batch]"
            },
            { "WVL014", "[Function] public Random F() => null!;", "typeof(Random)" },
            { "WVL014", "[Function] public IAsyncEnumerable<Uri> F() => null!;", "typeof(Uri)" },
            { "WVL014", "[Function] public Task<Task> F() => null!;", "expected void" },
            { "WVL020", "[HttpTrigger(\"x/{a\")] public void F() { }", "without a '}'" },
            { "WVL020", "[HttpTrigger(\"/{a}\")] public void F(int a) { }", "begins with" },
        };

    public static TheoryData<string, string, string> Classes =>
        new()
        {
            { "WVL001", "[Functions(\"a\")] public class C<T> { }", "generic" },
            { "WVL001", "[Functions(\"a\")] public abstract class C { }", "abstract" },
            { "WVL001", "[Functions(\"a\")] file class C { }", "public or internal" },
            {
                "WVL001",
                "class Outer { [Functions(\"a\")] private class C { } }",
                "public or internal"
            },
            { "WVL002", "class C { [Timer(\"1s\")] public void F() { } }", "[Functions(\"app\")]" },
            {
                "WVL052",
                """
                    [Waverless.Entities.Entity("t_{Id}")] public sealed partial record T(string Id);
                    [Functions("a"), PartitionBy("id")]
                    public class C { [HttpTrigger("{id}"), Writes<T>] public void F() { } }
                    """,
                "writes 'T'"
            },
            {
                "WVL053",
                """
                    [Waverless.Entities.Entity("t_{Id}", PartitionBy = "Id")]
                    public sealed partial record T(string Id);
                    [Functions("a")] public class C { [HttpTrigger, Writes<T>] public void F() { } }
                    """,
                "entity 'T'"
            },
            {
                "WVL060",
                """[Waverless.Entities.Entity("t_{A}", PartitionBy = "B")] partial record T(int A, int B);""",
                "add '{B}' to the key"
            },
            {
                "WVL061",
                """
                    [Waverless.Entities.Entity("t_{A}", PartitionBy = "A")]
                    partial record T(int A, [property: Waverless.Entities.Index(IsUnique = true)] int B);
                    """,
                "nameof(A), nameof(B)"
            },
            {
                "WVL062",
                """
                    [Waverless.Entities.Entity("t_{A}")]
                    [System.Text.Json.Serialization.JsonDerivedType(typeof(Sub), "sub")]
                    partial record T(int A);
                    record Sub(int A, [property: Waverless.Entities.Index] int B) : T(A);
                    """,
                "declared by a subtype"
            },
            { "WVL003", "[Functions(\"appmgmt\")] public class C { }", "reserved" },
            { "WVL003", "[Functions(\"\")] public class C { }", "is empty" },
            {
                "WVL004",
                """
                    [Functions("a")] public class C { [Function] public void F() { } }
                    [Functions("a")] public class D { [Function("f")] public void G() { } }
                    """,
                "'a/f' is declared 2 times"
            },
            { "WVL015", "[Functions(\"a\", Json = typeof(Order))] public class C { }", "'Order'" },
            {
                "WVL016",
                "[Functions(\"a\")] public class C { public C() { } public C(int a) { } }",
                "several constructors"
            },
            { "WVL016", "[Functions(\"a\")] public class C { private C() { } }", "no public" },
            {
                "WVL016",
                "[Functions(\"a\")] public class C(FunctionContext c) { object D => c; }",
                "'c' is not a service"
            },
            {
                "WVL021",
                "[FunctionClient(typeof(Order))] public partial class Client { }",
                "a class with [Functions]"
            },
            {
                "WVL021",
                """
                    [Functions("a")] public static class C { }
                    [FunctionClient(typeof(C))] public class Client { }
                    """,
                "a partial class"
            },
            {
                "WVL021",
                """
                    [FunctionClient(typeof(C))] public partial class Client { }
                    [Functions("a")]
                    public static class C
                    {
                        [Function] public static void Get(int id) { }
                        [Function("other")] public static void GetAsync(int id) { }
                    }
                    """,
                "'a/get' and 'a/other'"
            },
        };

    [Theory]
    [MemberData(nameof(Methods))]
    public void An_invalid_method_gets_the_expected_diagnostic(
        string rule,
        string method,
        string expected
    ) =>
        Check(
            rule,
            "using Waverless.Workflows; "
                + $"[Functions(\"a\", Json = typeof(ShopJson))] public class C {{ {method} }}",
            expected
        );

    [Theory]
    [MemberData(nameof(Classes))]
    public void An_invalid_class_gets_the_expected_diagnostic(
        string rule,
        string source,
        string expected
    ) => Check(rule, source, expected);

    [Fact]
    public void Every_diagnostic_rule_has_a_test_case()
    {
        var tested = Methods
            .Concat(Classes)
            .Concat(EntityTests.Declarations)
            .Select(row => row.Data.Item1)
            .Concat(WorkflowMistakes.All.Select(row => row.Data.Item1))
            .Append(AttributeAnalyzerTests.Rule)
            .Append(EntityShapeTests.Rule)
            .Concat(DroppedResultTests.Rules)
            .Concat(UnseenTransactionTests.Rules)
            .Concat(RawEntityReadTests.Rules)
            .Concat(TenantScopeTests.Rules)
            .Concat(JobTests.Rules)
            .Concat(Programs.MisplacedAttributeTests.Rules)
            .Append(Programs.AddWaverlessTests.Rule)
            .Concat(Cleanup.CleanupFixTests.Rules)
            .Append(Cleanup.ParallelStepTests.Rule)
            .ToHashSet();
        var rules = typeof(Rules)
            .GetFields()
            .Select(field => ((DiagnosticDescriptor)field.GetValue(null)!).Id);
        Assert.Equal(rules.Order(), tested.Order());
    }

    [Fact]
    public void No_warning_that_was_added_after_the_first_release_breaks_a_build()
    {
        string[] first = ["WVL008", "WVL024", "WVL025", "WVL026"];
        var targets = File.ReadAllText(
            Path.Combine(
                SnapshotTests.SourceFolder,
                "../../../src/Waverless.Hosting/Build/Waverless.Hosting.targets"
            )
        );

        var warnings = typeof(Rules)
            .GetFields()
            .Select(field => (DiagnosticDescriptor)field.GetValue(null)!)
            .Where(rule => rule.DefaultSeverity == DiagnosticSeverity.Warning)
            .Select(rule => rule.Id);

        Assert.All(
            warnings.Except(first),
            id => Assert.Contains(id, targets, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Every_rule_is_documented()
    {
        var folder = Path.Combine(SnapshotTests.SourceFolder, "../../../docs");
        var pages = Directory.EnumerateFiles(folder, "*.md", SearchOption.AllDirectories);
        var guide = string.Concat(pages.Select(File.ReadAllText));
        Assert.All(
            typeof(Rules).GetFields(),
            field =>
                Assert.Contains(
                    $"| {((DiagnosticDescriptor)field.GetValue(null)!).Id} |",
                    guide,
                    StringComparison.Ordinal
                )
        );
    }

    [Fact]
    public void An_enqueue_method_that_the_client_already_declares_is_not_generated()
    {
        var compiled = Compiled.Of(
            """
            [Functions("a")]
            public class C
            {
                [QueueTrigger] public void Mail(string text) { }
                [QueueTrigger] public byte[] Scan(byte[] options) => options;
                [QueueTrigger] public void Sweep() { }
            }

            [FunctionClient(typeof(C))]
            public partial class Client
            {
                public Task EnqueueMailAsync(string text) => EnqueueMailJobAsync(text);
            }
            """
        );

        Assert.Empty(compiled.Findings);
        Assert.Empty(compiled.Complaints);
        Assert.DoesNotContain("EnqueueMailAsync", compiled.Files["Client.Client.g.cs"]);
    }

    [Fact]
    public void An_invalid_method_does_not_prevent_code_for_valid_methods()
    {
        var compiled = Compiled.Of(
            """
            [Functions("a")]
            public class C
            {
                [Function] public string Good(string text) => text;
                [Function] public void Bad(Random random) { }
            }
            """
        );

        Assert.Equal("WVL011", Assert.Single(compiled.Findings).Id);
        Assert.Contains("\"a/good\"", compiled.Files["GeneratedC.g.cs"], StringComparison.Ordinal);
        Assert.Empty(compiled.Complaints);
    }

    [Fact]
    public void A_database_transaction_parameter_is_resolved_as_a_service()
    {
        var compiled = Compiled.Of(
            """
            public sealed class Sql : System.Data.Common.DbTransaction
            {
                public override System.Data.IsolationLevel IsolationLevel => default;
                protected override System.Data.Common.DbConnection? DbConnection => null;
                public override void Commit() { }
                public override void Rollback() { }
            }

            [Functions("a")]
            public class C
            {
                [Function] public string Good(string text, Sql sql) => text;
            }
            """
        );

        Assert.Empty(compiled.Findings);
        Assert.Contains(".Needs<global::Sql>()", compiled.Files["GeneratedC.g.cs"]);
        Assert.Empty(compiled.Complaints);
    }

    [Fact]
    public void A_program_with_tenants_can_write_keys_without_a_partition_key() =>
        Assert.Empty(
            Compiled
                .Of(
                    """
                    [Functions("a")]
                    public class C
                    {
                        [HttpTrigger("{id}"), PartitionBy("id"), Writes("total")] public void F() { }
                        static void Add(Waverless.Hosting.IWaverlessBuilder host) =>
                            host.UseTenants(_ => { });
                    }
                    """
                )
                .Findings
        );

    [Fact]
    public void Sources_without_functions_get_no_code() =>
        Assert.Empty(Compiled.Of("public class C;").Files);

    private static void Check(string rule, string source, string expected)
    {
        var compiled = Compiled.Of(source);

        Assert.All(compiled.Findings, finding => Assert.Equal(rule, finding.Id));
        Assert.NotEmpty(compiled.Findings);
        var finding = compiled.Findings[0];
        Assert.Contains(expected, finding.GetMessage(), StringComparison.Ordinal);
        Assert.True(finding.Location.GetLineSpan().IsValid);
        Assert.Empty(compiled.Complaints);
    }
}
