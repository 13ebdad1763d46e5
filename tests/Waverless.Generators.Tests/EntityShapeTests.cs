using System.Reflection;
using System.Text;
using System.Text.Json;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Waverless.Entities;
using Waverless.Kv;

namespace Waverless.Generators;

/// <summary>Entities without a JSON context have the JSON that System.Text.Json gives them.</summary>
public sealed class EntityShapeTests
{
    public const string Rule = "WVL064";

    private const string Usings = """
        using System.Text.Json.Serialization;
        using Waverless.Entities;

        """;

    private const BindingFlags Any =
        BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly (string Type, string Default, string Value)[] Values =
    [
        ("int", "-3", "0"),
        ("long", "long.MinValue", "7"),
        ("ulong", "ulong.MaxValue", "1"),
        ("bool", "true", "false"),
        ("char", @"'\''", "'x'"),
        ("string?", @"""a\""\n""", "null"),
        ("decimal", "-1.50m", "2"),
        ("float?", "1e10f", "null"),
        ("double", "0.1", "-2.5"),
        ("Plain", "(Plain)(-1)", "Plain.B"),
        ("Named", "Named.B", "Named.A"),
        ("Named?", "Named.B", "null"),
        ("Guid", "default", "Guid.AllBitsSet"),
    ];

    private static readonly string[] Words =
    [
        "@class",
        "entity",
        "values",
        "Value",
        "Json",
        "Größe",
        "_x",
        "URL",
        "Migration",
    ];

    private static object Refusing =>
        typeof(KvEntry)
            .Assembly.GetTypes()
            .Single(type => type.Name == "LossPolicy")
            .GetProperty("Refuse")!
            .GetValue(null)!;

    [FullRunFact]
    public void Random_types_are_written_and_read_as_by_System_Text_Json()
    {
        var random = new Random(1);
        var source = new StringBuilder(Usings).AppendLine(
            """
            public enum Plain { A, B }
            [JsonConverter(typeof(JsonStringEnumConverter))] public enum Named { A, B }
            """
        );
        for (var number = 0; number < 60; number++)
        {
            source.AppendLine(Declare(random, $"E{number}"));
        }

        var types = Load(source.ToString()).GetTypes().Where(one => one.Name.StartsWith('E'));

        Assert.Equal(
            60,
            types.Count(type =>
            {
                if (type.GetMethod("Sample")?.Invoke(null, null) is not { } sample)
                {
                    return false;
                }

                var json = Oracle(sample);
                Assert.Equal(json, Encode(sample));
                Assert.Equal(sample, Decode(type, json));
                Assert.Equal(
                    JsonSerializer.Deserialize("""{"id":1}""", type, JsonSerializerOptions.Web),
                    Decode(type, """{"id":1}""")
                );
                return true;
            })
        );
    }

    [Theory]
    [InlineData(
        "partial record A(int Id, double X = double.NaN, float Y = float.NegativeInfinity);"
    )]
    [InlineData("partial record @event(int Id, [property: Index] int @int);")]
    [InlineData("partial record A(int Id) { public required string Name { get; init; } }")]
    [InlineData("partial class A(int id) { public required int Id { get; init; } = id; }")]
    [InlineData("partial record A(int Id, [property: JsonIgnore] object? Tag = null);")]
    [InlineData("partial record A(int Id) { [Obsolete(\"\", true)] public int Old { get; set; } }")]
    [InlineData("partial class A : B<int>; class B<T> { public T? Id { get; private set; } }")]
    [InlineData("partial record A(int Id) : B; record B { public int By { get; set; } }")]
    [InlineData("partial record A(int Id) { public Span<int> All => []; }")]
    [InlineData(
        "partial record A(int Id, byte[] X, string?[]?[] Y, "
            + "IReadOnlyDictionary<Guid, B> Z); record B(Guid Id);"
    )]
    [InlineData(
        "partial record A(int Id) : B<int>; record B<T> { public List<T> X { get; } = []; }"
    )]
    [InlineData(
        "partial record A(int Id) { public B<int> X { get; } = new(); } "
            + "class B<T> { public T? Y { get; private set; } public List<T> Z { get; } = []; }"
    )]
    [InlineData(
        "partial record A(int Id, IEnumerable<int> B, IReadOnlyCollection<int> C, LinkedList<int> D, "
            + "SortedList<string, int> E, SortedDictionary<DayOfWeek, int> F, "
            + "System.Collections.Concurrent.ConcurrentQueue<int> G, "
            + "System.Collections.Concurrent.ConcurrentDictionary<int, int> H);"
    )]
    public void Unusual_declarations_compile(string declaration) =>
        Load($"{Usings}[Entity(\"a_{{Id}}\")] {declaration}");

    [Theory]
    [InlineData("WVL017", "partial record A(int Id, int By);", "a member named 'By'")]
    [InlineData("WVL017", "partial record A(int Id, int Url, int URL);", "same name in JSON")]
    [InlineData("WVL040", "partial record A(int Id) { public int[] X { get; } = []; }", "'X' has")]
    [InlineData("WVL040", "partial record A(int Id) : B([]);", "is not stored")]
    [InlineData(
        "WVL040",
        "partial record A(int Id) { public List<int> X { get; } = [Id]; }",
        "'X' has"
    )]
    [InlineData(
        "WVL040",
        "partial record A(int Id) { public List<A> X { get; } = []; }",
        "'X' has"
    )]
    [InlineData(
        "WVL040",
        "partial record A(int Id) { public List<B> X { get; } = []; }",
        "'X' has"
    )]
    [InlineData(
        "WVL040",
        "partial record A(int Id) { public Stack<int> X { get; } = []; }",
        "'X' has"
    )]
    [InlineData(
        "WVL017",
        "partial record A(int Id, C X); class C { int _own; public int Y { get; set; } }",
        "'X' has"
    )]
    public void Unsupported_members_are_reported(string id, string declaration, string reason)
    {
        var compiled = Compiled.Of(
            $"{Usings}[Entity(\"a_{{Id}}\")] {declaration} record B(object[] X);"
        );

        var finding = Assert.Single(compiled.Findings);
        Assert.Equal(id, finding.Id);
        Assert.Contains(reason, finding.GetMessage(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("public List<int> X { get; } = [];", null, null)]
    [InlineData("public List<int> X { get; } = [Id];", null, null)]
    [InlineData("public IReadOnlyList<int> X { get; } = [1];", null, null)]
    [InlineData("public List<Known> X { get; } = [];", null, null)]
    [InlineData("[JsonIgnore] public List<Open> X { get; } = [];", null, null)]
    [InlineData(
        "public List<Open> X { get; } = [];",
        "abstract type 'Open'",
        "abstract type 'Open'"
    )]
    [InlineData("public Stack<int> X { get; } = [];", "'A.X' is a stack", "'A.X' is a stack")]
    [InlineData("public List<Watched> X { get; } = [];", null, "'Watched.Items' is get-only")]
    public void A_collection_that_a_context_cannot_store_is_reported(
        string member,
        string? warning,
        string? ofNative
    )
    {
        var program = Compiled.Compile(
            $$"""
            {{Usings}}
            [Entity("a_{Id}", Json = typeof(Context))] partial record A(int Id) { {{member}} }
            [JsonSerializable(typeof(A))] abstract class Context() : JsonSerializerContext(null);
            abstract record Open;
            [JsonDerivedType(typeof(Own), "own")] abstract record Known;
            record Own : Known;
            class Watched
            {
                public Watched() => Items.CollectionChanged += (_, _) => { };
                public System.Collections.ObjectModel.ObservableCollection<int> Items { get; } = [];
            }
            """
        );

        Check(isNative: false, warning);
        Check(isNative: true, ofNative);

        void Check(bool isNative, string? expected)
        {
            var findings = CSharpGeneratorDriver
                .Create(
                    [new EntityGenerator().AsSourceGenerator()],
                    optionsProvider: new BuildProperty("PublishAot", isNative)
                )
                .RunGenerators(program)
                .GetRunResult()
                .Diagnostics;
            Assert.Equal(expected is null ? [] : [Rule], findings.Select(one => one.Id));
            Assert.All(
                findings,
                one => Assert.Contains(expected!, one.GetMessage(), StringComparison.Ordinal)
            );
        }
    }

    private static string Declare(Random random, string name)
    {
        List<string> parameters = ["int Id"],
            arguments = ["1"],
            own = [],
            inherited = [],
            assigned = [];
        foreach (var word in Words.Where(_ => random.Next(3) > 0))
        {
            var (type, initial, value) = Values[random.Next(Values.Length)];
            var attribute = random.Next(6) switch
            {
                0 => $"JsonPropertyName(\"my {word}\")",
                1 => $"JsonPropertyOrder({random.Next(-2, 3)})",
                2 when type.StartsWith("Plain") => "JsonConverter(typeof(JsonStringEnumConverter))",
                3 when type is "int" or "double" => "JsonNumberHandling((JsonNumberHandling)3)",
                _ => "JsonInclude",
            };
            if (random.Next(3) == 0)
            {
                parameters.Add($"[property: {attribute}] {type} {word} = {initial}");
                arguments.Add(value);
                continue;
            }

            var setter = random.Next(2) == 0 ? "set" : "init";
            (random.Next(2) == 0 ? own : inherited).Add(
                $"[{attribute}] public {type} {word} {{ get; {setter}; }} = {initial};"
            );
            assigned.Add($"{word} = {value}");
        }

        return $$"""
            public abstract record Base{{name}} { {{string.Concat(inherited)}} }
            [Entity("e_{Id}")]
            public partial record {{name}}({{string.Join(", ", parameters)}}) : Base{{name}}
            {
                {{string.Concat(own)}}
                public static object Sample() =>
                    new {{name}}({{string.Join(", ", arguments)}}) { {{string.Join(
                ", ",
                assigned
            )}} };
            }
            """;
    }

    private static Assembly Load(string source)
    {
        var compiled = Compiled.Of(source);
        Assert.Empty(compiled.Findings);
        using var image = new MemoryStream();
        var result = compiled.Output.Emit(image);
        Assert.True(result.Success, string.Join('\n', result.Diagnostics.Take(5)));
        return Assembly.Load(image.ToArray());
    }

    private static string Oracle(object value) =>
        JsonSerializer.Serialize(value, JsonSerializerOptions.Web);

    private static string Encode(object entity) =>
        Encoding.UTF8.GetString((byte[])Call(entity.GetType(), "Encode", entity, Refusing));

    private static object Decode(Type type, string json) =>
        Call(type, "Decode", new KvEntry("e_1", Encoding.UTF8.GetBytes(json), 1));

    private static object Call(Type type, string method, params object[] arguments)
    {
        var described = typeof(EntityType<>).MakeGenericType(type);
        var instance = type.GetProperties(Any).Single(one => one.PropertyType == described);
        return described.GetMethod(method, Any)!.Invoke(instance.GetValue(null), arguments)!;
    }
}
