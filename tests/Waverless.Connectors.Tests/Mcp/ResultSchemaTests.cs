using System.Collections.Immutable;
using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Connectors.Support;
using Waverless.Hosting;
using Waverless.Tools;
using Waverless.Workflows;

namespace Waverless.Connectors.Mcp;

public sealed class ResultSchemaTests
{
    // The client validates with draft 7. The protocol prescribes the dialect of 2020.
    private const string CallAll = """
        const ajv = new (load('ajv/dist/2020'))({ strict: false });
        load('ajv-formats')(ajv);
        const client = await connect(urls[0]), { tools } = await client.listTools();
        assert(tools.length > 0);
        await Promise.all(tools.map(async ({ name, description, inputSchema, outputSchema }) => {
          try {
            ajv.compile(inputSchema);
            const fits = ajv.compile(outputSchema), result = await client.callTool({ name });
            assert(!result.isError && fits(result.structuredContent), result.content[0].text);
            const [member] = Object.keys(outputSchema.properties);
            assert(member in result.structuredContent && !fits({ [member]: 1 }));
          } catch (error) {
            console.log(name, description, error.message, JSON.stringify(outputSchema));
            process.exitCode = 1;
          }
        }));
        """;

    private static readonly Action<JsonSerializerOptions>[] Options =
    [
        json => json.Converters.Add(new JsonStringEnumConverter()),
        json => json.PropertyNamingPolicy = JsonNamingPolicy.KebabCaseUpper,
        json => json.DictionaryKeyPolicy = JsonNamingPolicy.SnakeCaseLower,
        json => json.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        json => json.DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
        json => json.NumberHandling = JsonNumberHandling.Strict,
        json => json.NumberHandling |= JsonNumberHandling.WriteAsString,
        json => json.NumberHandling |= JsonNumberHandling.AllowNamedFloatingPointLiterals,
        json => json.ReferenceHandler = ReferenceHandler.IgnoreCycles,
        json => json.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        json => json.IgnoreReadOnlyProperties = true,
        json => json.IncludeFields = true,
    ];

    private static readonly Sample[] Storable =
    [
        Of("", "ü😀", null),
        Of('a'),
        Of(true, false),
        Of(0, long.MinValue),
        Of<int?>(1, null),
        Of(1.50m, decimal.MaxValue),
        Of(1e300, -1e-9),
        Of<float?>(1e20f, null),
        Of(Guid.Empty),
        Of(DateTime.MinValue, DateTime.UnixEpoch),
        Of<DateTime?>(DateTime.MaxValue, null),
        Of(DateTimeOffset.MinValue),
        Of(DateOnly.MaxValue),
        Of<TimeOnly?>(TimeOnly.MinValue, TimeOnly.MaxValue),
        Of(TimeSpan.Zero, TimeSpan.MinValue),
        Of(new Uri("a b", UriKind.Relative), null),
        Of(new Version(1, 2), null),
        Of<byte[]?>([1], null),
        Of(DayOfWeek.Friday, (DayOfWeek)9),
        Of<DayOfWeek?>((DayOfWeek)9, null),
        Of(FileShare.Read | FileShare.Delete, (FileShare)512),
        Of(JsonElement.Parse("[1]")),
        Of<Animal?>(new Animal(), new Dog(new Dog(null!)), null),
    ];

    private static readonly Sample[] Others =
    [
        Of<object?>(1, "a", new Animal(), null),
        Of<JsonNode?>(new JsonObject(), 1, null),
        Of(new JsonArray(1), null),
        Of(Tuple.Create(1, "a")),
        Of((1, "a")),
        Of(Int128.MaxValue),
        Of((Id)7),
        Of<Id?>((Id)7, null),
        Of(new Line(null, 0, 0) { Note = null }),
        Of(new ReadOnlyMemory<byte>([1])),
        Of(new Annotated()),
        Of<IPart>(new Bolt(1), new Nut()),
        Of(new Dictionary<DayOfWeek, int> { [0] = 1 }),
    ];

    private enum Id;

    [JsonPolymorphic(
        UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType
    )]
    [JsonDerivedType(typeof(Bolt), 1)]
    private interface IPart;

    public static TheoryData<int> Seeds => [.. TestSeed.Range(DeepRun.Choose(1, 20))];

    [FullRunTheory]
    [MemberData(nameof(Seeds))]
    public async Task The_npm_client_accepts_results_of_random_types_with_random_JSON_options(
        int seed
    )
    {
        var random = new Random(seed);
        var options = Options.Where(_ => random.Next(2) == 0).ToList();
        await using var host = await WebHost.StartAsync(waverless =>
        {
            waverless
                .Services.ConfigureHttpJsonOptions(json =>
                    options.ForEach(set => set(json.SerializerOptions))
                )
                .AddMcpServer()
                .WithWaverlessTools();
            foreach (var (index, leaf) in Storable.Concat(Others).Index())
            {
                var sample = Enumerable
                    .Range(0, random.Next(3))
                    .Aggregate(leaf, (inner, _) => inner.Wrap(random));
                sample.AddTo(
                    waverless,
                    $"a/f{index}",
                    random.Next(index < Storable.Length ? 3 : 2)
                );
            }
        });

        await NpmClient.RunAsync(CallAll, host.Url);
    }

    [Fact]
    public async Task A_missing_object_is_an_error_if_the_tool_has_a_schema()
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/f", Find, f => f.AsTool(new()))
                .Services.AddMcpServer()
                .WithWaverlessTools()
        );
        await using var client = await WebHost.ConnectAsync(host.Url);

        Assert.Contains("Make its return type nullable", (await client.RunAsync("a_f")).Text());
    }

    [Theory]
    [InlineData(JsonIgnoreCondition.Never, """["name","id"]""")]
    [InlineData(JsonIgnoreCondition.WhenWritingNull, """["id"]""")]
    [InlineData(JsonIgnoreCondition.WhenWritingDefault, null)]
    public async Task A_schema_requires_only_members_that_are_always_written(
        JsonIgnoreCondition condition,
        string? required
    )
    {
        await using var host = await WebHost.StartAsync(waverless =>
            waverless
                .AddFunction("a/f", Line () => new ShortLine { Note = null }, f => f.AsTool(new()))
                .Services.ConfigureHttpJsonOptions(json =>
                {
                    json.SerializerOptions.DefaultIgnoreCondition = condition;
                    json.SerializerOptions.Converters.Add(new JsonStringEnumConverter());
                })
                .AddMcpServer()
                .WithWaverlessTools()
        );
        await using var client = await WebHost.ConnectAsync(host.Url);

        var schema = $"{Assert.Single(await client.ListToolsAsync()).ReturnJsonSchema}";

        Assert.Equal(required, JsonNode.Parse(schema)!["required"]?.ToJsonString());
        Assert.DoesNotContain("[]", schema);
    }

    private static Bolt Find() => null!;

    private static Sample<T> Of<T>(params T[] values) => new(values);

    private abstract class Sample
    {
        public abstract Sample Wrap(Random random);

        public abstract void AddTo(IWaverlessBuilder waverless, string address, int kind);
    }

    private sealed class Sample<T>(T[] values) : Sample
    {
        public override Sample Wrap(Random random) =>
            random.Next(6) switch
            {
                0 => Of(values.ToList(), [], null),
                1 => Of(
                    values.Index().ToDictionary(one => $"Key{one.Index}", one => one.Item),
                    null
                ),
                2 => Of(Call(null), null),
                3 => Of<Pair<T>?>(new Pair<T>(values[0], values[^1]), null),
                4 => Of(values.ToImmutableList()),
                _ => Of(KeyValuePair.Create("a", values)),
            };

        public override void AddTo(IWaverlessBuilder waverless, string address, int kind)
        {
            var tool = new ToolDeclaration
            {
                Description = $"kind {kind}",
                Task = kind == 1 ? ToolTask.Optional : ToolTask.None,
            };
            _ =
                kind == 2
                    ? waverless.AddWorkflow<object?, Tree<T>>(
                        address,
                        RunAsync,
                        f => f.AsTool(tool)
                    )
                    : waverless.AddFunction(address, Call, f => f.AsTool(tool));
        }

        private Tree<T> Call(Search? search) =>
            new(
                $"{search}",
                values[0],
                [.. values.Select(value => new Tree<T>(null!, value, [null!], null!))],
                null!
            );

        private Task<Tree<T>> RunAsync(WorkflowContext flow, object? input) =>
            Task.FromResult(Call(null));
    }

    private sealed record Tree<T>(
        string OwnName,
        T Value,
        List<Tree<T>> Children,
        [property: JsonPropertyName("up/~ 5%ü")] Tree<T> Parent
    );

    private readonly record struct Pair<T>([property: JsonPropertyName("5% a/b")] T Left, T Right);

    private sealed record Search(
        [RegularExpression(@"\d+\-\d+")] string Range,
        [RegularExpression("(?i)a")] string Letter,
        [RegularExpression(@"[\w-.]+")] string Name,
        [RegularExpression(@"(\+\d{1,3})?[\p{L}\d-]+")] string Code,
        JsonElement Filter,
        Search? Next
    );

    [JsonDerivedType(typeof(Dog), "dog")]
    private record Animal;

    private sealed record Dog(Animal Friend) : Animal;

    private sealed record Bolt(int Size) : IPart;

    private record Line(
        string? Name,
        Id Id,
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Discount
    )
    {
        public virtual required string? Note { get; init; }
    }

    private sealed record ShortLine() : Line(null, 0, 0);

    private sealed record Nut : IPart;

    private sealed record Annotated(
        [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Omitted = 0,
        [property: JsonNumberHandling(JsonNumberHandling.WriteAsString)] long? Quoted = 1,
        [property: JsonConverter(typeof(JsonStringEnumConverter))]
            DayOfWeek? Day = DayOfWeek.Monday,
        [property: Range(1, 2)] int Invalid = 3
    )
    {
        [JsonNumberHandling(JsonNumberHandling.AllowNamedFloatingPointLiterals)]
        public double? Ratio { get; init; } = double.NaN;

        [JsonNumberHandling(JsonNumberHandling.WriteAsString)]
        public List<double> Limits { get; init; } = [double.PositiveInfinity];

        [JsonExtensionData]
        public Dictionary<string, object> Rest { get; init; } = new() { ["other"] = 1 };
    }
}
