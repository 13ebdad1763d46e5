using Microsoft.Extensions.Time.Testing;
using Waverless.AspNetCore.Hosts;

namespace Waverless.AspNetCore.Direct;

/// <summary>Redeployment of an app that handles HTTP requests itself.</summary>
public sealed class DirectRedeployTests
{
    [FullRunFact]
    public async Task Redeploying_under_traffic_fails_no_request()
    {
        await using var node = await DirectNode.StartAsync();
        await DirectNode.DeployAsync(node, "tested");
        var callers = Enumerable.Range(0, 4).Select(_ => CallAsync(node, until: "3")).ToList();

        foreach (var version in new[] { "2", "3" })
        {
            var package = DirectNode.Package(version: version);
            await DirectNode.DeployAsync(node.Client, "tested", package);
        }

        foreach (var versions in await Task.WhenAll(callers))
        {
            Assert.Equal(versions.Order(StringComparer.Ordinal), versions);
        }
    }

    [FullRunFact]
    [ExpectsLog(LogId.DrainTimedOut)]
    public async Task An_endless_response_is_aborted_at_the_drain_timeout_after_a_redeployment()
    {
        var time = new FakeTimeProvider();
        await using var node = await DirectNode.StartAsync(time);
        await DirectNode.DeployAsync(node, "tested");
        using var response = await DirectNode.OpenAsync(node, "/tested/events");
        await using var events = await response.Content.ReadAsStreamAsync();
        time.Advance(TimeSpan.FromHours(1));
        var reading = events.ReadAsync(new byte[1]).AsTask();

        await DirectNode.DeployAsync(node.Client, "tested", DirectNode.Package(version: "2"));
        Assert.False(reading.IsCompleted);
        time.Advance(TimeSpan.FromMinutes(10));

        await Assert.ThrowsAnyAsync<IOException>(() => reading);
    }

    /// <summary>
    /// Sends requests until the given version answers, and returns all responses.
    /// </summary>
    private static async Task<List<string>> CallAsync(WebNode node, string until)
    {
        List<string> versions = ["1"];
        while (versions[^1] != until)
        {
            versions.Add(await node.Client.GetStringAsync("/tested/version"));
        }

        return versions;
    }
}
