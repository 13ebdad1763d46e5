using System.Text;
using Waverless.Dashboard.Hosts;

namespace Waverless.Dashboard.Actions;

/// <summary>Comparison of benchmark results in the browser.</summary>
public sealed class CompareTests(Site site)
{
    [DeepRunFact]
    public async Task Compared_runs_are_labelled_by_their_differing_settings()
    {
        await using var tab = await site.OpenAsync("compare");
        var files = tab.Page.Locator("input[type=file]");
        await tab.SeeAsync("Open or drop result files");

        await files.SetInputFilesAsync(File("{}"));
        await tab.SeeAsync("results.json is not a result file");
        await files.SetInputFilesAsync(
            File(
                $$"""
                {"format": "waverless-bench/1", "title": "hello", "runs": [
                  {{Run("adaptive", 0.31)}}, {{Run("random", 0.52)}}]}
                """
            )
        );
        await tab.SeeAsync("Cost-performance");
        await tab.SeeAsync("Latency by percentile");
        await tab.AssertAccessibleAsync();
        await tab.PictureAsync("compare");

        Assert.Equal(
            ["adaptive", "random"],
            await tab.Page.Locator(".legend li").AllTextContentsAsync()
        );
        tab.AssertCalm();
    }

    private static Microsoft.Playwright.FilePayload File(string text) =>
        new()
        {
            Name = "results.json",
            MimeType = "application/json",
            Buffer = Encoding.UTF8.GetBytes(text),
        };

    private static string Run(string scheduler, double ms) =>
        FormattableString.Invariant(
            $$"""
            {"name": "hello by {{scheduler}}",
             "labels": {"scheduler": "{{scheduler}}", "workload": "hello"},
             "achievedPerSecond": 500, "requests": 5000, "errors": 0,
             "latency": {"meanMs": {{ms}}, "p50Ms": {{ms}}, "p99Ms": {{ms * 4}}},
             "histogram": [{"toMs": {{ms}}, "count": 4000}, {"toMs": {{ms * 4}}, "count": 1000}],
             "cost": {"perThousand": {{ms * 2}}}, "costPerformance": {{1 / ms}}}
            """
        );
}
