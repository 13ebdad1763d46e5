using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Concurrency;
using static Waverless.Scripts.CSharp.Compiling.CompilerFixture;

namespace Waverless.Scripts.CSharp.Compiling;

[Collection<SharedCompiler>]
public sealed class SourceTests(CompilerFixture compiler)
{
    [FullRunTheory]
    [InlineData("return 1", "app.cs:2:9: CS1002: ; expected")]
    [InlineData("#line 70 \"other.cs\"\nreturn b;", "app.cs:3:8: CS0103: The name 'b'")]
    [InlineData(
        "new Thread(() => { }).Start(); return 1;",
        "app.cs:2:23: 'System.Threading.Thread.Start()' is not"
    )]
    [InlineData(
        "return System.Security.Cryptography.Aes.Create();",
        "Aes.Create()' is not available"
    )]
    [InlineData("return new System.Net.Sockets.TcpClient();", "TcpClient()' is not available")]
    [InlineData("return default(System.Drawing.Bitmap);", "The type 'Bitmap' is not available")]
    [InlineData("return default(ScriptContext)!.Grants.PayAsync();", "has not granted 'PayAsync'")]
    [InlineData(
        "[System.Runtime.InteropServices.DllImport(\"c\")] static extern int F(); return 1;",
        "app.cs:2:2: A script cannot call native code"
    )]
    public async Task An_error_in_a_method_names_its_place_and_cause(
        string body,
        string expected
    ) => Assert.Contains(expected, (await compiler.RejectAsync(Method(body))).Message);

    [FullRunTheory]
    [InlineData("", "app.cs: The script has no function")]
    [InlineData("#r \"other.dll\"", "cannot load files or packages")]
    [InlineData("#load \"other.cs\"", "cannot load files or packages")]
    [InlineData("#:package Other@1.0.0", "cannot load files or packages")]
    [InlineData("return 1;", "app.cs:1:1: A script cannot have top-level")]
    [InlineData("public static int Run() => 1;", "app.cs:1:1: A script cannot have top-level")]
    [InlineData(
        "class J : System.Text.Json.Serialization.JsonSerializerContext;",
        "without a context"
    )]
    [InlineData("public class A { public int F(int a, int b) => 1; }", "more than one input")]
    [InlineData("public class A { public async void F() { } }", "'async void'")]
    [InlineData("public class A { public void F(ref int a) { } }", "cannot be passed as JSON")]
    [InlineData("public class A(int a) { public int F() => a; }", "needs a public constructor")]
    [InlineData(
        "public class A { public void F() { }\npublic void FAsync() { } }",
        "app.cs:2:13: Another"
    )]
    public async Task An_unsupported_file_is_rejected_with_the_fix(
        string source,
        string expected
    ) => Assert.Contains(expected, (await compiler.RejectAsync(Script.CSharp(source))).Message);

    [FullRunFact]
    public async Task A_file_that_is_not_UTF8_is_rejected()
    {
        var error = await compiler.RejectAsync(
            Method("return 1;").WithFile("b.cs", [.. "// "u8, 0xE4, 10])
        );

        Assert.StartsWith("b.cs: The file is not valid UTF-8", error.Message);
    }

    [FullRunFact]
    public async Task Public_methods_in_several_files_of_modern_CSharp_become_functions()
    {
        var script = Script
            .CSharp(
                """
                using System.Text.RegularExpressions;
                namespace Acme.Shop;

                public static partial class Rules
                {
                    [GeneratedRegex(@"^""\w+$", RegexOptions.IgnoreCase)]
                    public static partial Regex Word();
                    [GeneratedRegex("A", RegexOptions.IgnoreCase, 60000)]
                    private static partial Regex Letter { get; }
                    static int CountHTMLTags(int other) => -1;
                    public static int CountHTMLTags(string s) => Word().Count(s) + Letter.Count(s).Twice;
                    public static string Add(int a, int b) => null;
                    public class Inner { public Task<int> NestedAsync() => Task.FromResult(7.Next()); }
                }
                """
            )
            .WithFile("obj/Generated.cs", "not C#")
            .WithFile(
                "lib/Numbers.cs",
                "\uFEFF"
                    + """
                    public class Money { public int Cents; public static Money Parse(string text) => new(); }
                    public static class Numbers
                    {
                        extension(int a) { public int Twice => a * 2; public int Next() => a + 1; }
                    }
                    """
            );

        var compiled = await compiler.CompileAsync(script);
        await compiler.Host.DeployAsync("modern", script);

        Assert.Equal(
            ["count_html_tags", "nested"],
            compiled.Functions.Select(function => function.Name)
        );
        var library = await compiler.CompileAsync(Script.Library(compiled.Assemblies[0].Image));
        Assert.Equal(
            compiled.Functions.Select(one => one.Token),
            library.Functions.Select(one => one.Token)
        );
        Assert.Collection(
            compiled.Warnings,
            warning => Assert.StartsWith("app.cs:12:47: CS8603", warning.ToString()),
            warning => Assert.StartsWith("'Rules.Add' is not a function", warning.Message)
        );
        Assert.Equal("5", await compiler.Host.CallAsync("modern/count_html_tags", "\"\\\"aba\""));
        Assert.Equal("8", await compiler.Host.CallAsync("modern/nested"));
    }

    [FullRunFact]
    public async Task Compiling_runs_no_initializer_or_attribute()
    {
        var compiled = await compiler.CompileAsync(
            Script.CSharp(
                """
                class Stop : Attribute { public Stop() => Environment.Exit(1); }
                [Stop] public static class Rules
                {
                    static Rules() => new Stop();
                    [Stop, System.Runtime.CompilerServices.ModuleInitializer]
                    public static void Run() => new Stop();
                }
                """
            )
        );

        Assert.Equal("run", Assert.Single(compiled.Functions).Name);
    }

    [FullRunFact]
    public async Task A_compiler_that_did_not_start_counts_as_failing_until_it_starts()
    {
        var (health, ct) = (new BackgroundHealth(), TestContext.Current.CancellationToken);
        var empty = await compiler.LoadEmptyEngineAsync();

        await new CSharpCompiler(empty, health, NullLogger.Instance, ct).WarmUpAsync();
        Assert.StartsWith("Starting the C# compiler failed", Assert.Single(health.Failing).Text);

        await new CSharpCompiler(compiler.Engine, health, NullLogger.Instance, ct).WarmUpAsync();
        Assert.Empty(health.Failing);
    }

    [FullRunFact]
    public async Task Attributes_of_source_generators_are_rejected_with_their_place()
    {
        const string Source = """
            public partial class A {
            [System.Runtime.InteropServices.LibraryImport("c")] static partial void F();
            [System.Text.RegularExpressions.GeneratedRegex("a")] static object? G() => null; }
            """;

        var error = await compiler.RejectAsync(Script.CSharp(Source));

        Assert.Contains(
            "app.cs:2:2: LibraryImportAttribute needs a source generator",
            error.Message
        );
        Assert.Contains("app.cs:3:2: [GeneratedRegex] needs a partial member", error.Message);
    }

    [FullRunFact]
    public async Task Attributes_of_other_serializers_are_rejected_if_the_JSON_would_differ()
    {
        const string Source = """
            using System.Runtime.Serialization;
            public class A { public void F(List<B<int>[]> input) { } }
            public class B<T> { public B<B<T>>? Next; [DataMember(Name = "kind")] public Kind Kind;
            [IgnoreDataMember] public int Secret;
            [DataMember(Name = "unit_price")] public int UnitPrice;
            [IgnoreDataMember, System.Text.Json.Serialization.JsonIgnore] public C? Hidden; }
            public class C { [IgnoreDataMember] public int Other; }
            public enum Kind { [EnumMember(Value = "on_hold")] OnHold }
            """;

        var error = await compiler.RejectAsync(Script.CSharp(Source));

        Assert.Equal(
            [(4, 2), (5, 2), (8, 21)],
            error.Diagnostics.Select(one => (one.Line, one.Column))
        );
        Assert.Contains("Add [JsonPropertyName]", error.Message);
    }

    [FullRunFact]
    public async Task A_cached_script_needs_no_compiler_unless_its_grants_change()
    {
        var (script, ct) = (Method("return a;"), TestContext.Current.CancellationToken);
        var first = await compiler.CompileAsync(script);
        var restarted = new CSharpCompiler(
            await compiler.LoadEmptyEngineAsync(),
            new(),
            NullLogger.Instance,
            ct
        );

        var second = await restarted.CompileAsync(Prepare(script), "", TimeSpan.Zero, ct);

        Assert.Equal(first.Assemblies[0].Image, second.Assemblies[0].Image);
        await Assert.ThrowsAsync<InvalidOperationException>(() =>
            restarted.CompileAsync(Prepare(script), "class Other;", TimeSpan.Zero, ct)
        );
    }
}
