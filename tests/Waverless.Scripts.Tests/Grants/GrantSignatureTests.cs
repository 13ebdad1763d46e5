using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;

namespace Waverless.Scripts.Grants;

public sealed class GrantSignatureTests
{
    private static readonly Dictionary<string, Delegate> Unsupported = new()
    {
        ["JSON cannot create IPrices"] = (IPrices prices) => 1,
        ["'all' (IEnumerable<IPrices>)"] = (IEnumerable<IPrices> all) => 1,
        ["PriceList could be a service"] = (PriceList list) => 1,
        ["Limits could be a service"] = (Limits limits) => 1,
        ["supply a ScriptCaller"] = (ScriptCaller[] callers) => 1,
        ["not registered under the key 'eu'"] = ([FromKeyedServices("eu")] PriceList list) => 1,
        ["'client' (HttpClient)"] = (HttpClient client) => 1,
        ["'value' (Int32&)"] = (ref int value) => 1,
        ["the type BigInteger"] = () => BigInteger.One,
        ["the type Action"] = (Action callback) => 1,
        ["async void"] = async void () => await Task.Yield(),
    };

    public GrantSignatureTests() => JavaScriptEngine.Require();

    public static TheoryData<string> Reasons => [.. Unsupported.Keys];

    [Theory]
    [MemberData(nameof(Reasons))]
    public async Task An_unsupported_signature_stops_the_start(string reason)
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            ScriptTestHost.StartAsync(scripts =>
                scripts
                    .AddJavaScript()
                    .Grant("bad", Unsupported[reason])
                    .Services.Configure<Limits>(limits => limits.DiscountMax = 5)
            )
        );

        Assert.StartsWith("The grant 'bad' cannot be bound.", failure.Message);
        Assert.Contains(reason, failure.Message);
    }

    [Theory]
    [InlineData("")]
    [InlineData("get-price")]
    [InlineData("__proto__")]
    [InlineData("store")]
    [InlineData("then")]
    [InlineData("prices")]
    [InlineData("PricesAsync")]
    public void An_invalid_reserved_or_duplicate_name_is_refused(string name)
    {
        var scripts = new ScriptsBuilder(new ServiceCollection()).Grant("prices", () => 1);

        Assert.Throws<ArgumentException>(nameof(name), () => scripts.Grant(name, () => 2));
    }

    [Fact]
    public async Task A_marked_parameter_is_read_with_the_JSON_settings_of_the_host()
    {
        await using var host = await ScriptTestHost.StartAsync(
            scripts =>
                scripts
                    .AddJavaScript()
                    .Grant(
                        "price",
                        ([FromScript] PriceList list, DayOfWeek day) =>
                            new { UnitPrice = list.Of(2), day }
                    ),
            waverless =>
                waverless.ConfigureHttpJson(json =>
                {
                    json.PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower;
                    json.Converters.Add(new JsonStringEnumConverter());
                })
        );
        await host.DeployAsync(
            "app",
            "fns: {run: {rpc: }}",
            ("app.js", "export const run = (_, { price }) => price({ base_price: 3 }, 'Friday');")
        );

        Assert.Equal("""{"unit_price":6,"day":"Friday"}""", await host.CallAsync("app/run"));
    }

    internal interface IPrices;

    internal sealed class PriceList
    {
        public int BasePrice { get; set; }

        public int Of(int count) => count * BasePrice;
    }

    internal sealed class Limits
    {
        public int DiscountMax { get; set; }
    }
}
