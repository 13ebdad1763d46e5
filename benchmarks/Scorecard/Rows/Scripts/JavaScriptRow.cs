using System.Diagnostics;
using Harness.Nodes;
using Jint;
using Waverless.Scripts;

namespace Scorecard.Rows;

/// <summary>A JavaScript rule with JSON in and out, in a fresh sandbox and in a new Jint engine.</summary>
internal sealed class JavaScriptRow : IRow
{
    private const int RoundCalls = 300;

    public string Name => "script-javascript";

    public async Task<IReadOnlyList<Line>> MeasureAsync()
    {
        using var data = new TemporaryFolder();
        await using var node = await PricingRule.StartAsync(
            data.At("node"),
            ScriptLanguage.JavaScript
        );
        await PricingRule.DeployAsync(node, "rule", PricingRule.JavaScript(0));
        var prepared = Engine.PrepareScript(
            $"{PricingRule.Function}\nJSON.stringify(quote(JSON.parse(input)))",
            strict: true
        );
        Task<double> RunJint()
        {
            var began = Stopwatch.GetTimestamp();
            for (var call = 0; call < RoundCalls; call++)
            {
                using var engine = new Engine();
                PricingRule.Check(
                    engine.SetValue("input", PricingRule.Input).Evaluate(prepared).AsString()
                );
            }

            return Task.FromResult(Stopwatch.GetElapsedTime(began).TotalMicroseconds / RoundCalls);
        }

        var rule = new TimedCall(node, PricingRule.RequestOf("rule"), PricingRule.Answer);
        return
        [
            await rule.CompareAsync(
                "JavaScript rule, fresh sandbox",
                RunJint,
                Bar.RatioAtMost(1.5),
                "a new Jint engine without limits, and a prepared script"
            ),
        ];
    }
}
