using System.Text.Json;

namespace ClusterSample;

/// <summary>
/// Replaces the hosts by hosts that give <see cref="DeskApp"/> more partitions, and kills a host while the
/// data is copied. Tenants open tickets all the time.
/// </summary>
internal sealed class RepartitionStep(PostgresCluster cluster)
{
    public const int PartitionsBefore = 6;
    public const int PartitionsAfter = 64;

    private const int Tenants = 60;
    private const int Users = 3;

    // An existing database may contain the tenants of earlier runs.
    private readonly string _run = $"{Guid.NewGuid():N}"[..8];
    private readonly int[] _opened = new int[Tenants];

    public async Task<string> RunAsync()
    {
        for (var tenant = 0; tenant < Tenants; tenant++)
        {
            await PostAsync(tenant, "import");
        }

        var before = await SpreadAsync(PartitionsBefore);
        var load = new Load(Enumerable.Repeat(OpenAsync, Users));
        try
        {
            await RepartitionAsync();
        }
        finally
        {
            await load.StopAsync();
        }

        foreach (var (tenant, count) in _opened.Index())
        {
            await Check.UntilAsync(
                cluster.Http,
                $"/desk/{_run}-{tenant}/counts",
                $"{count} {count} 0 {DeskApp.Imported + count}"
            );
        }

        return $"{before} partitions became {await SpreadAsync(PartitionsAfter)}. "
            + $"{Tenants * DeskApp.Imported} old tickets, "
            + $"and {_opened.Sum()} new ones that their workflows closed once";
    }

    private async Task RepartitionAsync()
    {
        var old = cluster.Nodes.Values.ToList();
        await Task.WhenAll(old.Select(_ => cluster.AddAsync(code: 3)));
        foreach (var host in old)
        {
            await host.StopAsync();
            await cluster.RemoveAsync(host);
        }

        await UntilAsync(async () => await HasAlertAsync("copying its data"), "no data is copied");

        // The owner of partition 0 leads the change.
        var leader = (await PlacementAsync()).First(host => host.Value.Contains(0)).Key;
        await cluster.RemoveAsync(cluster.Nodes[leader]);
        await cluster.AddAsync(code: 3);
        await UntilAsync(
            async () => !await HasAlertAsync("being repartitioned"),
            "the change has not ended"
        );
    }

    private async Task OpenAsync()
    {
        var tenant = Random.Shared.Next(Tenants);
        await PostAsync(tenant, "tickets");
        Interlocked.Increment(ref _opened[tenant]);
    }

    private async Task PostAsync(int tenant, string route)
    {
        // The load balancer repeats the request if its host is killed.
        using var request = new HttpRequestMessage(
            HttpMethod.Post,
            $"/desk/{_run}-{tenant}/{route}"
        );
        request.Headers.Add("Idempotency-Key", $"{Guid.NewGuid()}");
        await Check.GoodAsync(await cluster.Http.SendAsync(request));
    }

    /// <summary>Waits until the hosts share the partitions, and returns how many each has.</summary>
    private async Task<string> SpreadAsync(int partitions)
    {
        List<int> counts = [];
        await UntilAsync(
            async () =>
            {
                counts =
                [
                    .. (await PlacementAsync())
                        .Select(host => host.Value.Count)
                        .Where(count => count > 0),
                ];
                return counts.Sum() == partitions
                    && counts.Count >= Math.Min(3, cluster.Nodes.Count);
            },
            $"the hosts do not share {partitions} partitions"
        );
        return string.Join(" + ", counts);
    }

    private async Task<Dictionary<uint, List<int>>> PlacementAsync()
    {
        using var placement = JsonDocument.Parse(
            await cluster.Http.GetStringAsync("/_waverless/api/v1/cluster/placement?app=desk")
        );
        return placement
            .RootElement.GetProperty("nodes")
            .EnumerateArray()
            .ToDictionary(
                node => node.GetProperty("node").GetUInt32(),
                node =>
                    node.GetProperty("partitions")
                        .EnumerateArray()
                        .Select(one => one.GetProperty("partition").GetInt32())
                        .ToList()
            );
    }

    private async Task<bool> HasAlertAsync(string text) =>
        (await cluster.Http.GetStringAsync("/_waverless/api/v1/overview")).Contains(
            text,
            StringComparison.Ordinal
        );

    private static async Task UntilAsync(Func<Task<bool>> condition, string otherwise)
    {
        for (var tries = 0; !await condition(); tries++)
        {
            Check.Demand(tries < 1_200, otherwise);
            await Task.Delay(100);
        }
    }
}
