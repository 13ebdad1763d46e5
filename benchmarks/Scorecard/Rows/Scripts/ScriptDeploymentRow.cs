using System.Diagnostics;
using Harness.Nodes;
using Waverless.Scripts;

namespace Scorecard.Rows;

/// <summary>The time from the deployment of new source to its first answer.</summary>
internal sealed class ScriptDeploymentRow : IRow
{
    private const int Rounds = 11;

    public string Name => "script-deployment";

    public async Task<IReadOnlyList<Line>> MeasureAsync() =>
        [
            await MeasureAsync(ScriptLanguage.JavaScript, PricingRule.JavaScript, Bar.AtMost(50)),
            await MeasureAsync(ScriptLanguage.CSharp, PricingRule.CSharp, Bar.AtMost(2_000)),
        ];

    private static async Task<Line> MeasureAsync(
        ScriptLanguage language,
        Func<int, Script> scriptOf,
        Bar bar
    )
    {
        using var data = new TemporaryFolder();
        await using var node = await PricingRule.StartAsync(data.At("node"), language);
        var times = new double[1 + Rounds];
        for (var tenant = 0; tenant < times.Length; tenant++)
        {
            var began = Stopwatch.GetTimestamp();
            await PricingRule.DeployAsync(node, $"t{tenant}", scriptOf(tenant));
            await PricingRule.CallAsync(node, $"t{tenant}");
            times[tenant] = Stopwatch.GetElapsedTime(began).TotalMilliseconds;
        }

        var median = Comparison.Median(times[1..]);
        return new(
            $"deployment to answer, {language}",
            "ms",
            median,
            times[0],
            median / times[0],
            bar,
            "the first deployment to a new data folder, which waits for the engine"
        );
    }
}
