using System.Collections;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Functions;
using Waverless.Hosting;

namespace Waverless.Generators;

/// <summary>Each attribute, in each way to register a function, does what the builder does.</summary>
public sealed class AttributeMatrixTests
{
    private const BindingFlags Members =
        BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Instance;

    private const string Refused = "refused";

    /// <summary>Attributes with their builder calls. Null if only a generated class can have them.</summary>
    private static readonly Dictionary<string, string?> Examples = new()
    {
        ["Affinity('gpu', NodesMax = 2)"] = "Affinity(['gpu'], 2)",
        ["AllKeysTrigger('p_{id}_{n}', Count = 2, AcrossPartitions = true)"] =
            "OnAllParts('p_{id}_{n}', 2).KeysAcrossPartitions()",
        ["Batch(5, 10)"] = "Batch(5, Ms(10))",
        ["Debounce(10, 20)"] = "Debounce(Ms(10), Ms(20))",
        ["Deletes('a', 'b')"] = "Deletes('a').Deletes('b')",
        ["Function(TimeoutMs = 7, Queue = 0, Body = 0)"] = "Timeout(Ms(7)).Queue(0).Body(0)",
        ["Function(Concurrency = 2, BacklogPerKey = 3)"] = "Concurrency(2).BacklogPerKey(3)",
        ["Function(AcceptPartialWork = true)"] = "AcceptPartialWork()",
        ["Function(ValueAtEvent = true, Idempotent = true)"] = "ValueAtEvent().Idempotent()",
        ["Function(ContentType = 'a/b', FormerNames = ['g'])"] =
            "ContentType('a/b').FormerNames('g')",
        ["Function(History = HistoryMode.Off)"] = "History(HistoryMode.Off)",
        ["Function(Commit = CommitMode.Immediate)"] = "Commit(CommitMode.Immediate)",
        ["Function(OnPoison = PoisonPolicy.Park)"] = "OnPoison(PoisonPolicy.Park)",
        ["Function(Isolation = IsolationMode.Snapshot)"] = "Isolation(IsolationMode.Snapshot)",
        ["HttpTrigger('r', RespondAsync = false)"] = "Get('r').Post('r').DisableRespondAsync()",
        ["KvTrigger('d_{id}', On = KeyTriggerKind.Delete)"] = "OnDelete('d_{id}')",
        ["Limit('api', Cost = 2)"] = "Limit('api', 2)",
        ["OnDeadLetter('g')"] = "OnDeadLetter('g')",
        ["PartitionBy('id')"] = "PartitionBy('id')",
        ["QueueTrigger"] = "OnMessage()",
        ["Reads('a')"] = "Reads('a')",
        ["Reads<E>"] = "Reads<E>()",
        ["Retry(Attempts = 2), Retry(FirstMs = 5, LongestMs = 6)"] = "Retry(2, Ms(5), Ms(6))",
        ["Retry(On = ErrorClass.Failed, Attempts = 2)"] = "RetryOn(ErrorClass.Failed, 2)",
        ["RpcTrigger"] = "Rpc()",
        ["Sends('b/g')"] = "Sends('b/g')",
        ["Shares('s', 'b', KeyOperations.Get)"] = null,
        ["Timer('1h', MayOverlap = true)"] = "Timer('1h', mayOverlap: true)",
        ["Workflow"] = null,
        ["Writes('a')"] = "Writes('a')",
        ["Writes<E>"] = "Writes<E>()",
    };

    private static readonly Dictionary<string, Type> Attributes = typeof(LimitAttribute)
        .Assembly.GetExportedTypes()
        .Where(type =>
            type.IsSubclassOf(typeof(Attribute))
            && type.Namespace == typeof(LimitAttribute).Namespace
        )
        .Except([
            typeof(FunctionsAttribute),
            typeof(FunctionClientAttribute),
            typeof(SensitiveAttribute),
            typeof(FormerMemberAttribute),
        ])
        .ToDictionary(type => type.Name.Replace("Attribute", "").Replace("`1", "<E>"));

    [Fact]
    public void Every_attribute_has_an_example() =>
        Assert.Equal(Attributes.Keys.Order(), Examples.Keys.Select(NameOf).Distinct().Order());

    // @ is the place of a method's attribute, % that of a class's, and # that of the trigger.
    [FullRunTheory]
    [InlineData("", "@ () => { }")]
    [InlineData("", "@ (FunctionContext c) => new ValueTask<InvocationResult>()")]
    [InlineData("", "@ (FunctionContext c) => new ValueTask<int>(), Json<int>()")]
    [InlineData("", "@ (WorkflowContext c, string s) => Task.CompletedTask")]
    [InlineData("% class C { @ public static void F() { } }", "C.F")]
    [InlineData("class B { public void F() { } } % class C : B;", "new C().F")]
    [InlineData(
        "% class B { @ public virtual void F() { } } class C : B { public override void F() { } }",
        "new C().F"
    )]
    [InlineData("interface I { @ void F(); } class C : I { void I.F() { } }", "((I)new C()).F")]
    [InlineData("[Functions('a')] % class C { # @ public void F() { } }", null)]
    [InlineData(
        "interface I { @ void F(); } [Functions('a')] class C : I { # public void F() { } }",
        null
    )]
    [InlineData(
        "% class B { @ public virtual void F() { } } "
            + "[Functions('a')] class C : B { # public override void F() { } }",
        null
    )]
    public void Each_attribute_is_applied_or_refused(string types, string? code)
    {
        var isWorkflow = code?.Contains("WorkflowContext") == true;
        var add = isWorkflow ? "AddWorkflow" : "AddFunction";
        var cells = (
            from example in Examples
            let usage = Attributes[NameOf(example.Key)]
                .GetCustomAttribute<AttributeUsageAttribute>()!
            from place in "@%"
            where
                (types + code).Contains(place)
                && usage.ValidOn.HasFlag(
                    place == '@' ? AttributeTargets.Method : AttributeTargets.Class
                )
            where example.Value is not null || !(isWorkflow || types.StartsWith('['))
            select (example.Key, example.Value, Place: place)
        ).ToList();
        var lines = cells.Select(
            (cell, n) =>
            {
                string Fill(string text, string mark) =>
                    text.Replace($"{cell.Place}", mark).Replace("@", "").Replace("%", "");
                var isSet = cell.Key.StartsWith("AllKeys", StringComparison.Ordinal);
                var trigger = isSet ? "Rpc()" : "OnSet('k_{id}')";
                var actual = code is null ? "AddC()" : $"{add}('a/f', {code}, f => f.{trigger})";
                var plain = Fill(isWorkflow ? code! : "() => { }", "");
                return Fill(
                        $"namespace N{n} {{ {types} static class Cell {{ "
                            + $"public static void Actual(IWaverlessBuilder w) => w.{actual}; "
                            + "public static void Expected(IWaverlessBuilder w) => "
                            + $"w.{add}('a/f', {plain}, f => f.{trigger}.{cell.Value ?? "Queue(-1)"}); }} }}",
                        $"[{cell.Key}]"
                    )
                    .Replace("#", isSet ? "[RpcTrigger]" : "[KvTrigger('k_{id}')]");
            }
        );

        var (assembly, refused) = Compile(lines);

        Assert.InRange(refused.Count, 0, cells.Count * 2 / 3);
        Assert.All(
            cells.Index().Where(cell => !refused.Contains(cell.Index)),
            cell =>
            {
                var type = assembly.GetType($"N{cell.Index}.Cell")!;
                Assert.Equal(Declare(type, "Expected"), Declare(type, "Actual"));
                Assert.True(
                    isWorkflow || cell.Item.Value is null || Declare(type, "Actual") != Refused
                );
            }
        );
    }

    [FullRunTheory]
    [InlineData("AddC()")]
    [InlineData("AddFunction('a/f', new D().F)")]
    public void A_parameter_inherits_its_sensitive_mark_from_an_interface(string registration)
    {
        var (assembly, _) = Compile([
            "interface I { void F([Sensitive] string pin); }",
            "[Functions('a')] class C : I { [RpcTrigger] public void F(string pin) { } }",
            "class B { public void F(string pin) { } } class D : B, I;",
            $"class Cell {{ public static void Add(IWaverlessBuilder w) => w.{registration}; }}",
        ]);

        Assert.Contains("$payload", Declare(assembly.GetType("Cell")!, "Add"));
    }

    [FullRunTheory]
    [InlineData("[HttpTrigger]", "[FromHeader(Name = 'X-Tenant')] string tenant")]
    [InlineData("[QueueTrigger]", "string tenant")]
    [InlineData("[RpcTrigger]", "[FromHeader] int? tenant")]
    public void The_key_of_an_interface_is_declared_like_the_key_of_the_method(
        string trigger,
        string parameters
    )
    {
        const string Key = "[PartitionBy('tenant')]";

        Assert.Equal(Generate("", Key), Generate(Key, ""));

        string Generate(string inherited, string own)
        {
            var source =
                "using Microsoft.AspNetCore.Mvc; namespace Microsoft.AspNetCore.Mvc "
                + "{ class FromHeaderAttribute : Attribute { public string? Name { get; set; } } } "
                + $"interface I {{ {inherited} void F({parameters}); }} "
                + $"[Functions('a')] class C : I {{ {trigger} {own} public void F({parameters}) {{ }} }}";
            var compiled = Compiled.Of(source.Replace('\'', '"'));
            Assert.Empty(compiled.Findings);
            return string.Concat(compiled.Files.Values)
                .Replace(").DeclaresAttributes(global::System.AttributeTargets.Interface", "");
        }
    }

    [FullRunFact]
    public void An_inherited_attribute_that_generated_code_cannot_create_is_refused()
    {
        var (assembly, _) = Compile([
            "class B { [Writes<P>] public virtual void F() { } class P : Waverless.Entities.IEntity<P> ",
            "{ public static Waverless.Entities.EntityType<P> Entity => null!; } }",
            "[Functions('a')] class C : B { [RpcTrigger] public override void F() { } }",
            "class Cell { public static void Add(IWaverlessBuilder w) => w.AddC(); }",
        ]);

        Assert.Equal(Refused, Declare(assembly.GetType("Cell")!, "Add"));
    }

    [FullRunTheory]
    [InlineData("AddC()")]
    [InlineData("AddFunction('a/f', new D().F)")]
    public void A_repeated_limit_of_a_generated_or_overridden_method_counts_once(
        string registration
    )
    {
        const string Twice = "[Limit('a'), Limit('a', Cost = 1)]";
        var (assembly, _) = Compile([
            $"[Functions('a')] class C {{ [Function] {Twice} public void F() {{ }} }}",
            $"class B {{ {Twice} public virtual void F() {{ }} }}",
            "class D : B { public override void F() { } }",
            $"class Cell {{ public static void Add(IWaverlessBuilder w) => w.{registration};",
            "public static void Once(IWaverlessBuilder w) => w.AddFunction('a/f', [Limit('a')] () => { }); }",
        ]);

        var cell = assembly.GetType("Cell")!;
        Assert.Equal(Declare(cell, "Once"), Declare(cell, "Add"));
    }

    private static string NameOf(string example) => example.Split('(')[0];

    /// <summary>Also returns the lines whose trigger the generator refuses.</summary>
    private static (Assembly, HashSet<int>) Compile(IEnumerable<string> lines)
    {
        const string Usings =
            "using Waverless.Events; using Waverless.Hosting; using Waverless.Workflows; using static Help; "
            + "using System.Text.Json; using System.Text.Json.Serialization.Metadata;";
        const string Help = """

            [Waverless.Entities.Entity("e_{Id}")] public sealed partial record E(int Id);
            static class Help
            {
                public static TimeSpan Ms(int ms) => TimeSpan.FromMilliseconds(ms);
                public static JsonTypeInfo<T> Json<T>() =>
                    (JsonTypeInfo<T>)JsonSerializerOptions.Web.GetTypeInfo(typeof(T));
            }
            """;
        var compiled = Compiled.Of(Usings + string.Join('\n', lines).Replace('\'', '"') + Help);
        using var image = new MemoryStream();
        var result = compiled.Output.Emit(image);
        Assert.True(result.Success, string.Join('\n', compiled.Complaints.Take(5)));
        var refused = compiled
            .Findings.Where(one => one.Id == "WVL002")
            .Select(one => one.Location.GetLineSpan().StartLinePosition.Line);
        return (Assembly.Load(image.ToArray()), [.. refused]);
    }

    // This assembly cannot see the internals of both Core and the generator, which share source files.
    private static string Declare(Type cell, string method)
    {
        try
        {
            var add = cell.GetMethod(method)!.CreateDelegate<Action<IWaverlessBuilder>>();
            var services = new ServiceCollection();
            services.AddLogging().AddWaverless(add);
            using var provider = services.BuildServiceProvider();
            object Get(string name) =>
                provider.GetRequiredService(
                    services.First(one => one.ServiceType.Name == name).ServiceType
                );
            var sources = Get("AppSources");
            var functions = (IList)
                sources.GetType().GetMethod("MarkTenantKeys")!.Invoke(sources, [])!;
            return Describe(
                (FunctionManifest)
                    functions[0]!.GetType().GetProperty("Manifest")!.GetValue(functions[0])!
            );
        }
        catch (Exception e) when (e.GetBaseException().Message.Contains("cannot be added"))
        {
            return Refused;
        }
    }

    private static string Describe(object? value) =>
        value switch
        {
            null or Delegate or string or bool or IFormattable => $"{value}",
            Array items => $"[{string.Join(',', items.Cast<object>().Select(Describe))}]",
            _ => $"({string.Join(',', FieldsOf(value).Select(Describe))})",
        };

    private static IEnumerable<object?> FieldsOf(object value) =>
        value.GetType().GetFields(Members).Select(field => field.GetValue(value));
}
