using Waverless.Cluster;
using Waverless.Cluster.Placement;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Scheduling.Characters;
using Waverless.Scheduling.Loads;

namespace Waverless.Simulation.Clusters;

/// <summary>
/// Measures the tables of docs/internals/scaling.md. Started by eng/scaling-figures, not a test.
/// </summary>
public sealed class ScalingFigures(ITestOutputHelper output)
{
    private const int LoadBytes = 60;
    private const double SecondsPerPulse = LoadLimits.SampleIntervalMs / 1000.0;

    /// <summary>Measures heartbeats with the load reports of idle and of busy nodes.</summary>
    [FullRunTheory(Explicit = true)]
    [InlineData(10, LoadBytes, 30)]
    [InlineData(100, LoadBytes, 30)]
    [InlineData(10, LoadBytes + StatisticsLimits.ReportBytesMax, 30)]
    [InlineData(100, LoadBytes + StatisticsLimits.ReportBytesMin, 30)]
    [InlineData(100, LoadBytes + StatisticsLimits.ReportBytesMax, 30)]
    [InlineData(1_000, LoadBytes, 20)]
    [InlineData(1_000, LoadBytes + StatisticsLimits.ReportBytesMin, 20)]
    public void Heartbeat_traffic_and_report_ages_are_printed_for_each_cluster_size(
        int nodes,
        int reportBytes,
        double seconds
    )
    {
        var cluster = new SimCluster(1, nodes);
        cluster.Run(async () =>
        {
            await cluster.StartAllAsync();
            await cluster.Loop.DelayAsync(15);
            var period = SecondsPerPulse * Math.Ceiling(nodes / (double)LoadLimits.NodesPerSample);
            await ReportAsync(cluster, reportBytes, period, seconds / 2);
            var (messages, bytes) = (cluster.Messages, cluster.Bytes);
            await ReportAsync(cluster, reportBytes, period, seconds / 2);
            var per = seconds / 2 * nodes;
            var ages = Ages(cluster);
            output.WriteLine(
                $"| {nodes} | {reportBytes} | {period:F2} s "
                    + $"| {(cluster.Messages - messages) / per:F1} "
                    + $"| {(cluster.Bytes - bytes) / per / 1_000:F1} kB "
                    + $"| {Text(ages[ages.Length / 2])} | {Text(ages[ages.Length * 9 / 10])} |"
            );
        });
    }

    /// <summary>Measures the size of the placement map in bytes.</summary>
    [FullRunTheory(Explicit = true)]
    [InlineData(10)]
    [InlineData(100)]
    [InlineData(1_000)]
    public void Placement_map_size_and_balance_are_printed_for_each_cluster_size(int nodes)
    {
        var map = InitialMap.Of([.. Enumerable.Range(1, nodes).Select(File)]);
        var owners = Enumerable
            .Range(0, 100_000)
            .Select(i => map.OwnerOf(new PartitionId("a" + i, 0)));
        var shares = owners.GroupBy(id => id).Select(group => group.Count()).Order().ToArray();
        output.WriteLine(
            $"| {nodes} | {map.ToWire().CalculateSize()} | {shares.Length} "
                + $"| {shares[^1] / (100_000.0 / nodes):F2} |"
        );
    }

    private static ClusterNode File(int id) =>
        new(new NodeAddress(new NodeId((uint)id), "node-" + id, 2500), NodeRoles.All);

    private static async Task ReportAsync(
        SimCluster cluster,
        int reportBytes,
        double period,
        double seconds
    )
    {
        // Distributes the reports over the period, because real nodes are not synchronized.
        var members = cluster.Alive.ToArray();
        for (var passed = 0.0; passed < seconds; passed += period)
        {
            foreach (var member in members)
            {
                var load = new byte[reportBytes];
                BitConverter.TryWriteBytes(load, cluster.Loop.Clock.Elapsed.TotalSeconds);
                member.Membership.Report(load);
                await cluster.Loop.DelayAsync(period / members.Length);
            }
        }
    }

    private static double[] Ages(SimCluster cluster)
    {
        var now = cluster.Loop.Clock.Elapsed.TotalSeconds;
        return
        [
            .. (
                from one in cluster.Alive.Take(20)
                from other in cluster.Alive
                where one != other
                let load = one.Membership.LoadOf(other.Id)
                select load is null
                    ? double.PositiveInfinity
                    : now - BitConverter.ToDouble(load.Body.Span)
            ).Order(),
        ];
    }

    private static string Text(double age) =>
        double.IsInfinity(age) ? "never heard" : $"{age:F1} s";
}
