using System.Net;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Waverless.EndToEnd.Hosts;

namespace Waverless.EndToEnd.Cascades;

/// <summary>Reports of cascades, which calls with <c>wait=cascade</c> return.</summary>
public sealed class CascadeTests(SharedNode shared)
{
    private const int DepthMax = 10_000;

    [DeepRunFact]
    public async Task An_endless_cycle_stops_at_the_depth_limit_with_a_DepthExceeded_dead_letter()
    {
        var app = await DeployTriggersAsync("cycle");

        var report = await WaitAsync($"{app}/begin_cycle");

        // The first invocation, 10,000 further ones, and the last one, which was not run.

        AssertReport(report, invocations: DepthMax + 2, failures: 1, chain: DepthMax + 2);
        Assert.Contains(
            shared.Node.Log.Of(LogLevel.Error),
            line =>
                line.Contains("became a dead letter", StringComparison.Ordinal)
                && line.Contains($"{app}/turn", StringComparison.Ordinal)
                && line.Contains("DepthExceeded", StringComparison.Ordinal)
        );
        await shared.Node.AssertAliveAsync();
    }

    [Fact]
    public async Task A_fan_out_of_a_thousand_is_counted_exactly()
    {
        var app = await DeployTriggersAsync("fan");

        var report = await WaitAsync($"{app}/fan_out", "1000");

        AssertReport(report, invocations: 1001, failures: 0, chain: 2);
        Assert.Equal("1000", report.GetProperty("result").GetString());
    }

    [FullRunFact]
    public async Task A_failure_in_a_cascade_is_counted_and_becomes_a_dead_letter()
    {
        var app = await DeployTriggersAsync("doom");

        var report = await WaitAsync($"{app}/doom", "x");

        AssertReport(report, invocations: 2, failures: 1, chain: 2);
        Assert.Contains(
            shared.Node.Log.Of(LogLevel.Error),
            line =>
                line.Contains("became a dead letter", StringComparison.Ordinal)
                && line.Contains($"{app}/fail", StringComparison.Ordinal)
        );
        await shared.Node.AssertAliveAsync();
    }

    [Fact]
    public async Task Concurrent_callers_each_get_the_report_of_their_own_cascade()
    {
        var app = await DeployTriggersAsync("waiters");

        var reports = await Task.WhenAll(
            Enumerable.Range(0, 50).Select(_ => WaitAsync($"{app}/fan_out", "10"))
        );

        Assert.All(reports, report => AssertReport(report, 11, 0, 2));
    }

    /// <summary>Deploys a separate app for a test, because the tests run in parallel.</summary>
    private async Task<string> DeployTriggersAsync(string name)
    {
        var app = $"cascade_{name}";
        await shared.Node.DeployAsync(app, Zip.Guest("triggers"));
        return app;
    }

    private async Task<JsonElement> WaitAsync(string function, string payload = "")
    {
        using var response = await shared.Node.CallAsync($"{function}?wait=cascade", payload);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == HttpStatusCode.OK, $"{response.StatusCode}: {text}");
        return JsonDocument.Parse(text).RootElement;
    }

    private static void AssertReport(
        JsonElement report,
        long invocations,
        long failures,
        long chain
    )
    {
        Assert.True(report.GetProperty("finished").GetBoolean());
        Assert.Equal(
            (invocations, failures, chain),
            (
                report.GetProperty("invocations").GetInt64(),
                report.GetProperty("failures").GetInt64(),
                report.GetProperty("longestChain").GetInt64()
            )
        );
    }
}
