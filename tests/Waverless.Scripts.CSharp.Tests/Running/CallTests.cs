using System.Text.Json;
using Waverless.Invocations;

namespace Waverless.Scripts.CSharp.Running;

[Collection<SharedRules>]
public sealed class CallTests(RulesFixture rules)
{
    private ScriptTestHost Host => rules.Host;

    [FullRunTheory]
    [InlineData(nameof(Oracle.Numbers))]
    [InlineData(nameof(Oracle.Casts))]
    [InlineData(nameof(Oracle.Unsigned))]
    [InlineData(nameof(Oracle.Copies))]
    [InlineData(nameof(Oracle.Queries))]
    [InlineData(nameof(Oracle.Text))]
    [InlineData(nameof(Oracle.Exceptions))]
    [InlineData(nameof(Oracle.Filters))]
    [InlineData(nameof(Oracle.Collecting))]
    [InlineData(nameof(Oracle.Tasks))]
    public async Task A_method_has_the_same_result_as_in_the_host(string name)
    {
        for (var seed = 1; seed <= FullRun.Choose(1, 4); seed++)
        {
            var returned = typeof(Oracle).GetMethod(name)!.Invoke(null, [seed]);
            var expected = returned is Task<object> task ? await task : returned;

            Assert.Equal(
                JsonSerializer.Serialize(expected, JsonSerializerOptions.Web),
                await Host.CallAsync($"rules/{name.ToLowerInvariant()}", $"{seed}")
            );
        }
    }

    [FullRunTheory]
    [InlineData("instance", "3", "\"instance 3\"")]
    [InlineData("nothing", null, "")]
    [InlineData("later", null, "")]
    [InlineData("next", null, "42")]
    [InlineData("next", "9007199254740992", "9007199254740993")]
    [InlineData("missing", null, "true")]
    [InlineData("missing", "null", "true")]
    [InlineData("echo", """{"Name":"a","day":2,"field":3}""", """{"name":"a","day":2,"field":3}""")]
    [InlineData("tuple", null, """{"item1":1,"item2":"a"}""")]
    [InlineData("product", """{"item1":2,"Item2":3}""", "6")]
    [InlineData("square", "100000000001", "10000000000200000000001")]
    [InlineData("fail", "\"string\"", "\"aaaaaa\"")]
    [InlineData("order", """[{"sku":"a","count":2}]""", "2")]
    [InlineData("pay", null, """{"$type":"card"}""")]
    [InlineData("csv", null, "a,b")]
    [InlineData("poll", null, "7")]
    [InlineData("format", "\"de-DE\"", "\"1.234,50\"")]
    [InlineData("sort", null, "\"abC\"")]
    [InlineData("offset", "\"America/New_York\"", "-4")]
    public async Task A_function_returns_its_result(
        string function,
        string? input,
        string expected
    ) => Assert.Equal(expected, await Host.CallAsync($"rules/{function}", input));

    [FullRunTheory]
    [InlineData("echo", null, "it is empty")]
    [InlineData("echo", "null", "it is null")]
    [InlineData("echo", "{}", "'name'")]
    [InlineData("echo", """{"name":"a","day":"someday"}""", "$.day")]
    [InlineData("product", """{"count":2,"price":3}""", "use a record")]
    [InlineData("instance", "1.5", "Int32")]
    [InlineData("order", "[]", "parts: The field parts must be")]
    [InlineData("order", """[{"count":1}]""", "[0].sku field is required")]
    [InlineData(
        "order",
        """[{"sku":"a","count":1},{"sku":"b"}]""",
        "[1].count must be between 1 and 9"
    )]
    [InlineData("order", """[{"sku":"old","count":1}]""", "[0]: Sold out.")]
    [InlineData("order", """[{"sku":"a","amount":1}]""", "[FormerMember(\"amount\", \"Count\")]")]
    public async Task Input_that_does_not_fit_is_a_bad_payload(
        string function,
        string? input,
        string expected
    )
    {
        var result = await Host.InvokeAsync($"rules/{function}", input);

        Assert.Equal(InvocationStatus.BadPayload, result.Status);
        Assert.Contains(expected, result.Error);
    }

    [FullRunFact]
    public async Task Every_call_runs_the_initializers_and_has_fresh_statics()
    {
        // Later calls restore a mapped image.
        for (var call = 0; call < 3 * Sandboxes.MappedImage.RestoresMin; call++)
        {
            Assert.Equal("\"module call type 1 5 3 4\"", await Host.CallAsync("rules/statics"));
        }
    }

    [FullRunFact]
    public async Task Every_call_has_its_own_random_numbers()
    {
        var (first, second) = (
            await Host.CallAsync("rules/seeds"),
            await Host.CallAsync("rules/seeds")
        );

        Assert.Equal(10, first.Split(',').Union(second.Split(',')).Count());
    }

    [FullRunFact]
    public async Task The_clocks_follow_the_host()
    {
        var before = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var clocks = JsonSerializer.Deserialize<long[]>(await Host.CallAsync("rules/clocks"))!;
        var after = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

        Assert.InRange(clocks[0], before, after);
        Assert.All(clocks[1..], elapsed => Assert.True(elapsed > 0));
    }

    [FullRunFact]
    public async Task The_console_writes_to_the_log()
    {
        await Host.CallAsync("rules/print");

        Assert.Contains(Host.Lines, line => line.Contains("one 2"));
        Assert.Contains(Host.Lines, line => line.Contains("traced"));
        Assert.Contains(Host.Lines, line => line.Contains("no line end"));
    }

    [FullRunFact]
    [ExpectsLog(LogId.FunctionOutput)]
    public async Task A_delayed_method_that_was_not_awaited_causes_a_warning()
    {
        await Host.CallAsync("rules/forget");

        Assert.Contains(Host.Lines, line => line.Contains("timer or delay was pending"));
    }

    [FullRunFact]
    public async Task A_converter_of_the_script_is_created_in_each_call_and_not_at_deployment()
    {
        const string Source = """
            using System.Text.Json;
            using System.Text.Json.Serialization;
            [JsonConverter(typeof(Stamper))] public record Stamp;
            class Stamper : JsonConverter<Stamp>
            {
                readonly Guid _id = Guid.NewGuid();
                public override Stamp Read(ref Utf8JsonReader json, Type t, JsonSerializerOptions o) => new();
                public override void Write(Utf8JsonWriter json, Stamp s, JsonSerializerOptions o) =>
                    json.WriteStringValue(_id);
            }
            public static class Rules { public static Stamp Run() => new(); }
            """;
        await Host.DeployAsync("converter", Script.CSharp(Source));

        Assert.NotEqual(
            await Host.CallAsync("converter/run"),
            await Host.CallAsync("converter/run")
        );
    }
}
