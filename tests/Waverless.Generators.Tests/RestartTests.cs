using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.Text;
using Waverless.Generators.HotReload;

namespace Waverless.Generators;

/// <summary>An edit changes the generated enum if hot reload cannot apply the edit.</summary>
public sealed class RestartTests
{
    private const string Source = """
        var route = "first";
        new ServiceCollection().AddWaverless(w => w.AddGeneratedFunctions()
            .AddFunction("a/greet", (string name) => "hello", f => f.Reads(route).Timeout(Setup.Limit))
            .AddFunction("a/group", Setup.Handle)
            .AddFunction("a/local", Local)
            .AddFunction("a/shape", () => { return new { Left = 11 }; }));
        static int Local(int small) => 22;

        static class Setup
        {
            public static readonly TimeSpan Limit = TimeSpan.FromSeconds(33);
            public static int Handle(int count) => 44;
            public static void More(Waverless.Hosting.IWaverlessBuilder w) =>
                w.Configure(o => o.AttemptsMax = 55);
        }

        [Functions("shop")]
        public static class Shop
        {
            // member
            [Timer("1m")]
            public static void Tick() => Console.Write(66);
            [HttpTrigger]
            public static string Find(int page = 77) => "";
        }

        public record Note(string Title);
        """;

    private static readonly string Original = Generate(Source);

    [Theory]
    [InlineData("hello", "bye", false)]
    [InlineData("11", "1", false)]
    [InlineData("22", "1", false)]
    [InlineData("44", "1", false)]
    [InlineData("66", "1", false)]
    [InlineData("// member", "static void Assist() { }", false)]
    [InlineData("// member", "[Function] public static void Added() { }", true)]
    [InlineData("Tick", "Tock", true)]
    [InlineData("1m", "2m", true)]
    [InlineData("77", "1", true)]
    [InlineData("a/greet", "a/other", true)]
    [InlineData("string name", "string text", true)]
    [InlineData("\"hello\"", "1", true)]
    [InlineData("\"hello\"", "route", true)]
    [InlineData("Left", "Right", true)]
    [InlineData("Reads", "Writes", true)]
    [InlineData("first", "second", true)]
    [InlineData("33", "1", true)]
    [InlineData("55", "1", true)]
    [InlineData("count", "size", true)]
    [InlineData("small", "large", true)]
    [InlineData("Title", "Title, int Size = 0", true)]
    public void Only_an_edit_of_a_declaration_requires_a_restart(
        string from,
        string to,
        bool restarts
    ) =>
        Assert.Equal(
            restarts,
            Original != Generate(Source.Replace(from, to, StringComparison.Ordinal))
        );

    [DeepRunTheory]
    [InlineData("await S.Get()", "static async Task<int> Get() => 11;", true)]
    [InlineData("new S().Get()", "int Get() => 11;", true)]
    [InlineData("new S()?.Get()", "int Get() => 11;", true)]
    [InlineData("new S()[0]", "int this[int at] => 11;", true)]
    [InlineData("new S().Size", "int Size; public S() { Size = 11; }", true)]
    [InlineData("((I)new S()).Get()", "int Get() => 11;", true)]
    [InlineData("((I)new S()).Get()", "S() { } int I.Get() => 11;", true)]
    [InlineData("((B)new S()).Max", "override int Max => 11;", true)]
    [InlineData("S.Get()", "static int Get() => new int[1].Sum(one => 11);", true)]
    [InlineData("new int[1].Sum(S.Get)", "static int Get(int one) => 11;", true)]
    [InlineData("S.Stored()", "static Func<int> Stored = () => 11;", true)]
    [InlineData(
        "S.Late.Value",
        "static Lazy<int> Late = new(Make); static int Make() => 11;",
        true
    )]
    [InlineData("await Task.Run(() => S.Get())", "static int Get() => 11;", true)]
    [InlineData("new S() + 1", "static int operator +(S a, int b) => 11;", true)]
    [InlineData("new string('a', new S())", "static implicit operator int(S a) => 11;", true)]
    [InlineData("new S()", "override string ToString() => 11.ToString();", true)]
    [InlineData("S.Size", "static int Size; static S() { Size = 11; }", true)]
    [InlineData(
        "new S.D().Size",
        "class C(int n) { public int Size = n; } public class D() : C(11);",
        true
    )]
    [InlineData(
        "((IServiceProvider)null).GetService<S>().Size",
        "int Size; public S() { Size = 11; }",
        true
    )]
    [InlineData("typeof(S).GetMethods()[0].Invoke(null, null)", "static int Get() => 11;", true)]
    [InlineData("((dynamic)new S()).Get()", "int Get() => 11;", true)]
    [InlineData("new S()", "int Get() => 11;", false)]
    public void An_edit_of_code_that_computes_a_setting_requires_a_restart(
        string value,
        string member,
        bool restarts
    )
    {
        var host = $$"""
            using System.Linq;
            using Settings;
            var value = {{value}};
            new ServiceCollection().AddWaverless(w => w.AddFunction($"a/f{value}", (S s) => s.Get()));
            """;
        var before = $$"""
            namespace Settings
            {
                using System.Linq;
                public interface I { int Get() => 0; }
                public class B { public virtual int Max => 0; }
                public class S : B, I { public {{member}} }
            }
            """;
        var after = before.Replace("11", "12", StringComparison.Ordinal);

        Assert.Equal(restarts, Generate(host + before) != Generate(host + after));
        Assert.Equal(restarts, Generate(host, before) != Generate(host, after));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("Console.Write(Reflect());", false)]
    [InlineData("services.BuildServiceProvider().GetService<Mail>().Prepare();", false)]
    [InlineData("max = Reflect();", true)]
    [InlineData("if (Reflect() > 0) { max = 2; }", true)]
    [InlineData("sizes.Add(Reflect());", true)]
    [InlineData("Set(Reflect()); void Set(int to) => max = to;", true)]
    [InlineData(
        "services.AddOptions<WaverlessOptions>().Configure<Mail>((o, m) => m.Prepare());",
        true
    )]
    public void Services_are_reloaded_unless_a_setting_has_an_unknown_source(
        string statement,
        bool restarts
    )
    {
        var host = $$"""
            using Microsoft.AspNetCore.Builder;
            using Waverless.Hosting;
            var services = new ServiceCollection();
            var max = services.Count;
            var sizes = new List<int>();
            {{statement}}
            services.AddSingleton(all => new Mail(all.GetService<TimeProvider>()));
            services.AddWaverless(w => w.AddGeneratedFunctions()
                .Configure(o => o.AttemptsMax = max + sizes[0])
                .AddFunction("a/send", (Mail mail) => mail.Send() + Reflect() + 22)
                .AddFunction("a/group", Shop.Handle));
            WebApplication.Create().MapGet("/", (Mail mail) => mail.Send() + 22);
            static int Reflect() => (int)typeof(Mail).GetMethod("Send").Invoke(null, null);

            public class Mail(TimeProvider clock)
            {
                public void Prepare() { }
                public int Send() => 11;
            }

            [Functions("shop")]
            public static class Shop
            {
                [HttpTrigger] public static int Find() => 22;
                public static int Handle() => 22;
            }
            """;
        var before = Generate(host);

        Assert.Equal(
            restarts,
            before != Generate(host.Replace("11", "1", StringComparison.Ordinal))
        );
        Assert.Equal(before, Generate(host.Replace("22", "1", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_real_build_declares_the_enum_without_analyzing_the_program()
    {
        var generated = Generate([], Source);

        Assert.Contains("enum RestartRequired", generated, StringComparison.Ordinal);
        Assert.Equal(
            generated,
            Generate([], Source.Replace("a/greet", "a/other", StringComparison.Ordinal))
        );
    }

    private static string Generate(string source, params string[] libraries) =>
        Generate([new WatchFile()], source, libraries);

    private static string Generate(
        AdditionalText[] files,
        string source,
        params string[] libraries
    ) =>
        CSharpGeneratorDriver
            .Create(new RestartGenerator())
            .AddAdditionalTexts([.. files])
            .RunGenerators(
                Compiled
                    .Compile(source)
                    .AddReferences(
                        libraries.Select(library =>
                            Compiled
                                .Compile(library)
                                .WithAssemblyName("Library")
                                .ToMetadataReference()
                        )
                    )
            )
            .GetRunResult()
            .GeneratedTrees.Single()
            .ToString();

    private sealed class WatchFile : AdditionalText
    {
        public override string Path => "obj/Waverless.Watch.txt";

        public override SourceText GetText(CancellationToken cancellationToken = default) =>
            SourceText.From("");
    }
}
