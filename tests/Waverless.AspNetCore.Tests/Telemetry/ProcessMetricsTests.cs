using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Telemetry;

public sealed class ProcessMetricsTests
{
    [FullRunFact]
    public async Task Process_starts_are_measured_and_count_as_cold_when_a_call_waits()
    {
        var idle = TimeSpan.FromMilliseconds(200);
        await using var node = await DirectNode.StartAsync(idle: idle);
        await DirectNode.DeployAsync(node, "tested");

        // The process was started by the deployment, so the first call is not a cold start.
        (await node.Client.GetAsync("/tested/version")).EnsureSuccessStatusCode();
        double? cold;
        while ((cold = await ColdAsync(node)) is null)
        {
            await Task.Delay(idle * 3);
            (await node.Client.GetAsync("/tested/version")).EnsureSuccessStatusCode();
        }

        var started = await SumAsync(node, "process_start_duration", "how=\"plain\"");
        Assert.True(started > 0);
        Assert.InRange(cold.Value, 0.001, double.MaxValue);
    }

    private static Task<double?> ColdAsync(WebNode node) =>
        SumAsync(node, "instance_cold_start_duration", "function=\"version\"");

    private static async Task<double?> SumAsync(WebNode node, string metric, string label)
    {
        var start = $"waverless_{metric}_seconds_sum";
        var lines = (await node.Client.GetStringAsync("/metrics")).Split('\n');
        return lines
            .Where(line => line.StartsWith(start, StringComparison.Ordinal))
            .Where(line => line.Contains(label, StringComparison.Ordinal))
            .Select(line => (double?)double.Parse(line.Split(' ')[1]))
            .SingleOrDefault();
    }
}
