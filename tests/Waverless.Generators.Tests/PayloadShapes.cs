using System.Text;

namespace Waverless.Generators;

/// <summary>Writes random types, each with a sample value, functions and a typed client.</summary>
/// <param name="seed">The same seed gives the same source text.</param>
internal sealed class PayloadShapes(int seed)
{
    private const string Common = """
        using System.Collections.Immutable;
        using System.Text.Json.Serialization;
        using Waverless.Hosting;
        using Waverless.Testing;
        using Waverless.Workflows;
        #nullable disable

        public enum Tone { Low, High }
        public struct Spot { public int PosX; public string Label { get; private set; }
            public Spot(int x, string label) { PosX = x; Label = label; } }
        [JsonDerivedType(typeof(Card), "card")] public record Payment(int NetAmount);
        public sealed record Card(int NetAmount, (int, string) Code) : Payment(NetAmount);
        public record Animal(string Name);
        public sealed record Dog(string Name, int Tricks) : Animal(Name);
        public sealed class Page : List<int> { public int TotalCount { get; set; } }
        public sealed class Counter { private int _hits; public int Seen => _hits;
            public Counter Hit() { _hits++; return this; } }
        public static class Entry {
            public static void Add(IWaverlessBuilder w) => w.AddGeneratedFunctions(); }

        """;

    private static readonly (string Type, string Value)[] Values =
    [
        ("int", "-7"),
        ("long?", "long.MaxValue"),
        ("decimal", "1.50m"),
        ("string", @"""a \""b\"" ü"""),
        ("string", "null"),
        ("Tone", "Tone.High"),
        ("DateTime", "new DateTime(2026, 3, 1, 2, 30, 0, DateTimeKind.Utc)"),
        ("byte[]", "new byte[] { 0, 255 }"),
        ("(int, string)", @"(3, ""tea"")"),
        ("(int, (bool, Tone))?", "(1, (true, Tone.High))"),
        ("Spot", @"new Spot(4, ""x"")"),
        ("List<Spot>", @"new List<Spot> { new Spot(5, ""y"") }"),
        ("ImmutableArray<int>", "ImmutableArray.Create(1, 2)"),
        ("Dictionary<string, (int, int)>", @"new() { [""Key_1""] = (1, 2) }"),
        ("Payment", @"new Card(5, (6, ""z""))"),
        ("Animal", @"new Animal(""cat"")"),
        ("Page", "new Page { 1, 2 }"),
        ("Counter", "new Counter()"),
    ];

    /// <summary>Values that JSON cannot restore, with the text that the error must contain.</summary>
    private static readonly (string Type, string Value, string? Named)[] Lossy =
    [
        ("Animal", @"new Dog(""rex"", 3)", null),
        ("Stack<int>", "new Stack<int>(new[] { 1, 2 })", null),
        ("Counter", "new Counter().Hit()", "seen"),
        ("Page", "new Page { TotalCount = 9 }", "TotalCount"),
    ];

    /// <summary>Declarations with the type {0} and the name {1}. {2} is the name of a field.</summary>
    private static readonly string[] Members =
    [
        "public {0} {1} {{ get; set; }}",
        "public {0} {1} {{ get; init; }}",
        "public {0} {1} {{ get; private set; }}",
        "public {0} {1} {{ get; }}",
        "public {0} {1};",
        "public readonly {0} {1};",
        "private readonly {0} {2}; public {0} {1} => {2};",
    ];

    /// <summary>Beside a constructor with parameters, a write refuses state in a get-only member.</summary>
    private static readonly string[] DeclaredMembers =
    [
        "public {0} {1} {{ get; set; }}",
        "public {0} {1} {{ get; init; }}",
        "public {0} {1} {{ get; private set; }}",
        "public {0} {1} {{ get; private init; }}",
        "public {0} {1};",
    ];

    private static readonly string[] Kinds = ["sealed class", "class", "record", "struct"];

    private readonly Random _random = new(seed);
    private int _members;

    /// <summary>For each shape, the member that a refusal must name. Null if it must be kept.</summary>
    public List<string?> Refusals { get; } = [];

    public string Write(int count)
    {
        var source = new StringBuilder(Common);
        for (var number = 0; number < count; number++)
        {
            source.Append(Shape(number)).Append(Functions(number));
        }

        return source
            .Append("[JsonSourceGenerationOptions(PropertyNamingPolicy = ")
            .Append("JsonKnownNamingPolicy.SnakeCaseLower)]")
            .AppendJoin("", Refusals.Select((_, one) => $"[JsonSerializable(typeof(Shape{one}))]"))
            .Append("public sealed partial class OracleJson : JsonSerializerContext;")
            .ToString();
    }

    private static string Functions(int n) =>
        $$"""
            [Functions("a", Json = typeof(OracleJson))]
            public static class Functions{{n}}
            {
                [Function("context_echo{{n}}"), RpcTrigger, QueueTrigger]
                public static Shape{{n}} Echo(Shape{{n}} value, [Inject] List<object> seen)
                { seen.Add(value); return value; }

                [Function("context_flow{{n}}"), Workflow]
                public static Task<Shape{{n}}> Flow(WorkflowContext flow, Shape{{n}} value) =>
                    Task.FromResult(value);
            }

            [FunctionClient(typeof(Functions{{n}}))]
            public partial class Client{{n}}
            {
                public async Task<Shape{{n}}> SendAsync(string channel, Shape{{n}} value) => channel switch
                {
                    "call" => await EchoAsync(value),
                    "job" => await (await EnqueueEchoJobAsync(value)).GetResultAsync(),
                    _ => await (await StartFlowAsync(value)).GetResultAsync(),
                };
            }

            """;

    private string Shape(int number)
    {
        var kind = Kinds[_random.Next(Kinds.Length)];
        var isStruct = kind == "struct";
        var hasParameter = !isStruct && _random.Next(2) == 1;
        var (own, assignments) = Declare(number, _random.Next(2, 5), hasParameter);
        var refusal = default(string);
        if (number % 3 == 2)
        {
            var (type, value, named) = Lossy[number / 3 % Lossy.Length];
            own += $"public {type} Lossy {{ get; set; }}";
            assignments += $"Lossy = {value};";
            refusal = named ?? "Lossy";
        }

        Refusals.Add(refusal);
        var name = $"Shape{number}";
        var (inherited, inheritedAssignments) = Declare(
            number,
            isStruct ? 0 : _random.Next(3),
            hasParameter
        );
        var constructor = hasParameter
            ? $"public {name}(int first) {{ First = first; }}"
            : $"public {name}() {{ }}";
        return $$"""
            public abstract {{(kind == "record" ? kind : "class")}} Base{{number}}
            {
                {{inherited}}
                protected Base{{number}}() { }
                protected Base{{number}}(bool isSample) { {{inheritedAssignments}} }
            }

            public {{kind}} {{name}} {{(isStruct ? "" : $": Base{number}")}}
            {
                {{own}}
                public int First { get; }
                public int Twice => 2 * First;
                {{constructor}}
                private {{name}}(bool isSample) {{(isStruct ? "" : ": base(isSample)")}}
                { First = {{number + 1}}; {{assignments}} }
                public static {{name}} Sample() => new(true);
            }

            """;
    }

    private (string Declarations, string Assignments) Declare(
        int shape,
        int count,
        bool hasParameter
    )
    {
        var members = hasParameter ? DeclaredMembers : Members;
        var (declarations, assignments) = ("", "");
        for (var i = 0; i < count; i++)
        {
            // The number of values is no multiple of the number of members, so the pairs vary.
            var member = members[_members % members.Length];
            var nested = _random.Next(shape + 1);
            var (type, value) =
                _random.Next(6) == 0 && nested < shape && Refusals[nested] is null
                    ? ($"Shape{nested}", $"Shape{nested}.Sample()")
                    : Values[(seed + _members) % Values.Length];
            var (name, field) = ($"MemberNo{_members}", $"_memberNo{_members++}");
            declarations += string.Format(null, member, type, name, field);
            assignments +=
                $"{(member.Contains("{2}", StringComparison.Ordinal) ? field : name)} = {value};";
        }

        return (declarations, assignments);
    }
}
