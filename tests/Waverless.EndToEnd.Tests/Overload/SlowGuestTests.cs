using Microsoft.Extensions.DependencyInjection;
using Waverless.EndToEnd.Hosts;

namespace Waverless.EndToEnd.Overload;

/// <summary>Many guests that compute for a long time in parallel.</summary>
public sealed class SlowGuestTests
{
    private const int Guests = 64;
    private const string TenMinutes = "600000";

    // Without a queue, a rejected call shows that all places are in use.
    private const string Manifest = """
        limits: {concurrency: 64, queue: 0, timeout: 10m}
        fns:
          slow:
            http.post: {call: indirect}
        """;

    [FullRunFact]
    public async Task Sixty_four_slow_guests_stop_neither_other_apps_nor_the_hosts_own_endpoints()
    {
        await using var node = await LiveNode.StartAsync(waverless =>
            waverless.Configure(options => options.DrainTimeout = TimeSpan.FromSeconds(1))
        );
        await node.DeployAsync("slow", Zip.App(Manifest, TestApps.Wasm("clock")));
        using var callers = new CancellationTokenSource();
        var slow = Enumerable
            .Range(0, Guests)
            .Select(_ => RunUntilGoneAsync(node, callers.Token))
            .ToList();
        await node.UntilAsync(429, "slow/slow", "0");

        await node.AssertAliveAsync();

        Assert.DoesNotContain(slow, call => call.IsCompleted);
        using (var refused = await node.CallAsync("slow/slow", "0"))
        {
            await refused.AssertProblemAsync(429, "queue_full", "slow");
        }

        // When the callers disconnect, the guests are stopped.
        await callers.CancelAsync();
        await Task.WhenAll(slow);
        await node.UntilAsync(200, "slow/slow", "0");
        await node.AssertAliveAsync();
    }

    private static async Task RunUntilGoneAsync(LiveNode node, CancellationToken ct)
    {
        try
        {
            // The probe of the test may use the last place for a moment.
            while (true)
            {
                using var content = new StringContent(TenMinutes);
                using var response = await node.Client.PostAsync("/slow/slow", content, ct);
                Assert.Equal(429, (int)response.StatusCode);
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested) { }
    }
}
