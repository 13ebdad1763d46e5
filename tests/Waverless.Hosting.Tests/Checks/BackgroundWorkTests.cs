using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Cluster;
using Waverless.Cluster.Views;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting.Checks;

public sealed class BackgroundWorkTests
{
    [Fact]
    public async Task A_background_failure_shows_in_health_doctor_and_the_overview_until_cleared()
    {
        await using var node = await TestNode.StartAsync(w => w.UseMemory());
        var partition = new PartitionId("shop", 0);
        var text = $"Loading {partition} failed: No data.";

        node.Node.Health.Fail(ClusterWork.Load, partition, "No data.");

        Assert.Equal((HealthStatus.Degraded, text), await ReadyAsync(node));
        var finding = await FindingAsync(node);
        Assert.Equal(("problem", text), (Text(finding, "status"), Text(finding, "found")));
        var alert = Assert.Single(await AlertsAsync(node));
        Assert.Equal(("error", "shop"), (Text(alert, "severity"), Text(alert, "app")));
        Assert.Equal($"{text} {ClusterWork.Load.Impact}", Text(alert, "text"));

        node.Node.Health.Clear(ClusterWork.Load, partition);

        Assert.Equal((HealthStatus.Healthy, null), await ReadyAsync(node));
        Assert.Equal("ok", Text(await FindingAsync(node), "status"));
        Assert.Empty(await AlertsAsync(node));
    }

    private static string? Text(JsonElement json, string name) =>
        json.GetProperty(name).GetString();

    private static async Task<(HealthStatus, string?)> ReadyAsync(TestNode node)
    {
        var health = node.Services.GetRequiredService<HealthCheckService>();
        var ready = (await health.CheckHealthAsync(check => check.Tags.Contains("ready")))
            .Entries.Single()
            .Value;
        return (ready.Status, ready.Description);
    }

    private static async Task<JsonElement> FindingAsync(TestNode node) =>
        (await ReadAsync(node, "doctor", "checks")).Single(check =>
            Text(check, "name") == "background work"
        );

    private static async Task<List<JsonElement>> AlertsAsync(TestNode node) =>
        (await ReadAsync(node, "overview", "attention")).FindAll(alert =>
            Text(alert, "code") == "background_failing"
        );

    private static async Task<List<JsonElement>> ReadAsync(TestNode node, string view, string list)
    {
        var response = await node
            .Services.GetRequiredService<NodeViews>()
            .ReadAsync(view, ViewQuery.Empty, default);
        using var json = JsonDocument.Parse(response.Json);
        return [.. json.RootElement.GetProperty(list).Clone().EnumerateArray()];
    }
}
