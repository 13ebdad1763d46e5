namespace Waverless.ClusterProcesses;

/// <summary>
/// A cluster gets three times the load that it can handle, from callers that retry. The workshop
/// apps can handle 120 requests per second from at most 54 callers.
/// </summary>
[Collection(OneAtATime.Name)]
public sealed class ProcessOverloadTests(ITestOutputHelper output)
{
    private const int Nodes = 3;
    private const int Places = 54;
    private const int CalmRequests = 150;
    private const int RoundsMax = 40;

    /// <summary>
    /// Minimum duration in seconds from which differences in speed are significant.
    /// </summary>
    private const int ComparedSeconds = 30;

    /// <summary>
    /// Pause for an overload of 360 requests per second, with three callers per place.
    /// </summary>
    private static readonly TimeSpan StormPause = TimeSpan.FromMilliseconds(300);

    /// <summary>Pause for less than 60 requests per second, with two callers per node.</summary>
    private static readonly TimeSpan CalmPause = TimeSpan.FromMilliseconds(50);

    private static bool IsCompared => Settings.OverloadSeconds >= ComparedSeconds;

    private readonly WorkshopBook _book = new();
    private readonly List<Tally> _tallies = [];

    [DeepRunFact]
    public async Task An_overloaded_cluster_rejects_excess_requests_and_then_recovers()
    {
        await using var cluster = await ProcessCluster.StartAsync(
            "Tcp",
            NodePlace.OnLoopback(Nodes)
        );
        var before = await CalmAsync(cluster, Settings.OverloadSeconds);
        before.CheckAllResponded();

        var storm = await StormAsync(cluster);
        storm.Check();

        await RecoverAsync(cluster);
        var after = await CalmAsync(cluster, Settings.OverloadSeconds);
        after.CheckAllResponded();
        await _book.CheckAsync(cluster.Master, _tallies.Sum(tally => tally.Unknown));
        output.WriteLine($"before: {before}\nmeanwhile: {storm}\nafter: {after}");
        if (IsCompared)
        {
            Assert.True(
                after.Answered > 0.8 * before.Answered,
                "the throughput is lower than before the overload"
            );
        }
    }

    /// <summary>
    /// Runs until the time is over and as many requests were rejected as there are places.
    /// </summary>
    private async Task<Tally> StormAsync(ProcessCluster cluster)
    {
        var tally = Begin();
        var traffic = Traffic.Start(
            cluster.Nodes,
            tally,
            node => _book.MakeAsync(node, tally),
            callers: 3 * Places / Nodes,
            StormPause
        );
        await Task.Delay(TimeSpan.FromSeconds(Settings.OverloadSeconds));
        while (tally.Refused < Places)
        {
            await traffic.MoreAsync(Places);
        }

        await traffic.StopAsync();
        return tally;
    }

    /// <summary>Waits until the last requests of the overload have ended.</summary>
    private async Task RecoverAsync(ProcessCluster cluster)
    {
        for (var round = 0; round < RoundsMax; round++)
        {
            var tally = await CalmAsync(cluster, seconds: 0);
            tally.Check();
            if (tally.Answered == tally.Settled)
            {
                return;
            }
        }

        Assert.Fail($"some requests still fail: {_tallies[^1]}");
    }

    /// <summary>Sends half the load that the cluster can handle.</summary>
    private async Task<Tally> CalmAsync(ProcessCluster cluster, int seconds)
    {
        var tally = Begin();
        var traffic = Traffic.Start(
            cluster.Nodes,
            tally,
            node => _book.MakeAsync(node, tally),
            pause: CalmPause
        );
        await traffic.MoreAsync(CalmRequests);
        if (IsCompared)
        {
            await Task.Delay(TimeSpan.FromSeconds(seconds));
        }

        await traffic.StopAsync();
        return tally;
    }

    private Tally Begin()
    {
        var tally = new Tally();
        _tallies.Add(tally);
        return tally;
    }
}
