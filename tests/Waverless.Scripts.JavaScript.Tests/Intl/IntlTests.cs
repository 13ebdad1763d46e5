using System.Globalization;
using System.Text;
using System.Text.Json;
using Waverless.Scripts.JavaScript.Web;

namespace Waverless.Scripts.JavaScript.Intl;

[Collection(nameof(JavaScriptNode))]
public sealed class IntlTests(JavaScriptNode node)
{
    private static readonly string Folder = Path.Combine(AppContext.BaseDirectory, "Intl");

    [Theory]
    [InlineData("dates")]
    [InlineData("numbers")]
    [InlineData("texts")]
    [InlineData("locales")]
    [InlineData("refusals")]
    public async Task The_assertions_about_Intl_hold_in_the_sandbox(string function)
    {
        var app = await DeployAsync("fixed.mjs");

        var result = await app.InvokeAsync(function);

        Assert.True(result.IsCompleted, result.Error);
    }

    [Fact]
    public async Task The_default_comparison_orders_other_alphabets()
    {
        RequireIcu();

        Assert.Equal("-1", await node.CallAsync("return 'ґ'.localeCompare('я');"));
    }

    // The rules of these zones changed from 2022 to 2024. One formatter alternates between both sources.
    [Theory]
    [InlineData("America/Mexico_City")]
    [InlineData("Africa/Cairo")]
    [InlineData("Asia/Almaty")]
    public void A_zone_has_the_offsets_of_the_system_if_those_are_newer(string zone)
    {
        RequireIcu();
        Assert.SkipUnless(
            NewerZoneRules.Exist,
            "ICU has the newest time zone data of this machine."
        );
        var times = Enumerable
            .Range(0, 40)
            .Select(at => new DateTimeOffset(
                2019 + (at % 8),
                1 + (at * 5 % 12),
                15,
                12,
                0,
                0,
                TimeSpan.Zero
            ))
            .ToList();

        Assert.Equal(
            times.Select(time =>
                TimeZoneInfo
                    .ConvertTimeBySystemTimeZoneId(time, zone)
                    .ToString("HH:mm", CultureInfo.InvariantCulture)
            ),
            times.Select(time =>
                (string?)Run(
                    $"format|date|en-GB|{zone}|jjmm|h23||",
                    $"{time.ToUnixTimeMilliseconds()}"
                )
            )
        );
    }

    [Fact]
    public void Concurrent_calls_get_their_own_results_while_formatters_are_evicted()
    {
        RequireIcu();

        Parallel.For(
            0,
            8 * IntlFunctions.FormattersMax,
            index =>
            {
                var (whole, fraction) = (
                    new string('0', 1 + (index % 20)),
                    new string('0', 1 + (index % 29))
                );
                Assert.Equal(
                    $"{whole}.{fraction}",
                    Run($"format|number|en|group-off integer-width/*{whole} .{fraction}", "0")
                );
                Assert.Equal($"{index}", Run("format|number|en|group-off", $"{index}"));
            }
        );
    }

    [Theory]
    [InlineData("format|number|en|scale/1E999999999", "1")]
    [InlineData("format|number|en|precision-increment/0.00", "1")]
    [InlineData("format|number|en|.00", "1e999999999")]
    [InlineData("format|number|../en|.00", "1")]
    [InlineData("format|number|xx|.00", "1")]
    [InlineData("format|number|en-u-nu-roman|.00", "1")]
    [InlineData("format|date|en|UTC|yyyyyyyy|||", "0")]
    [InlineData("format|date|en|Mars|y|||", "0")]
    [InlineData("format|date|en|UTC|y|||", "NaN")]
    [InlineData("format|date|en|UTC||||", "0")]
    [InlineData("format|relative|en|long|auto", "1")]
    [InlineData("maximize", "en@calendar=x")]
    [InlineData("currencyDigits", "E")]
    [InlineData("|", "")]
    public void The_host_refuses_a_request_outside_its_grammar(string request, string value)
    {
        RequireIcu();

        Assert.Throws<ArgumentException>(() => Run(request, value));
    }

    [Theory]
    [InlineData("typeof Intl == 'undefined' || Intl.DateTimeFormat()", "true")]
    [InlineData("(1).toLocaleString('de')", "0")]
    [InlineData("'i'.toLocaleUpperCase('tr')", "0")]
    [InlineData("'ґ'.localeCompare('я')", "1")]
    [ExpectsLog(LogId.FunctionThrew)]
    public async Task Without_ICU_only_an_untyped_script_has_a_fallback(
        string expression,
        string earlier
    )
    {
        Assert.SkipWhen(Icu.IsAvailable, "Runs in '.ci/deep intl', which hides ICU.");

        var script = Script.JavaScript(
            $$"""export function run() { try { return {{expression}}; } catch { return 0; } }"""
        );
        var typed = await node.DeployAsync(script);

        var result = await typed.InvokeAsync("run");

        Assert.Equal(
            earlier,
            await (await node.DeployAsync(script.WithFile("waverless.defaults", "1.1"))).CallAsync(
                "run"
            )
        );
        Assert.Contains("Install libicu", result.Error, StringComparison.Ordinal);
    }

    /// <summary>With different versions of ICU, the cases use only stable locale data.</summary>
    [DeepRunFact]
    public async Task Node_agrees_on_generated_locales_options_and_values()
    {
        var app = await DeployAsync("cases.mjs");
        var versions = JsonElement.Parse(await NodeJs.EvaluateAsync(Folder, "process.versions"));
        Assert.SkipUnless(
            versions.GetProperty("node").GetString() is ['2', '0', '.', ..],
            "Needs Node.js 20."
        );
        var version = new byte[4];
        Icu.Call("u_getVersion", version);
        var isStable = versions.GetProperty("icu").GetString() != $"{version[0]}.{version[1]}";

        foreach (var seed in TestSeed.Range(50))
        {
            var input = JsonSerializer.Serialize(new { seed, isStable });
            var expected = await NodeJs.EvaluateAsync(
                Folder,
                $"(await import('./cases.mjs')).run({input})"
            );
            var actual = await app.CallAsync("run", input);

            Assert.All(
                JsonSerializer
                    .Deserialize<string[]>(expected)!
                    .Zip(JsonSerializer.Deserialize<string[]>(actual)!),
                pair =>
                    Assert.True(
                        pair.First == pair.Second,
                        $"Node.js: {pair.First}\nScript: {pair.Second}"
                    )
            );
        }
    }

    private static void RequireIcu() =>
        Assert.SkipUnless(Icu.IsAvailable || FullRun.IsSelected, "The host has no ICU.");

    private static object? Run(string request, string value) =>
        IntlFunctions.Run(Encoding.UTF8.GetBytes(request), Encoding.UTF8.GetBytes(value), default);

    private Task<DeployedScript> DeployAsync(string file)
    {
        RequireIcu();
        return node.DeployAsync(
            Script
                .JavaScript(File.ReadAllText(Path.Combine(Folder, file)))
                .WithFile("assert.mjs", File.ReadAllText(Path.Combine(WebApp.Folder, "assert.mjs")))
        );
    }
}
