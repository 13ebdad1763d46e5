using Waverless.Cluster.Placement;
using Waverless.Events;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Cluster.Updates;

/// <summary>Simulated hosts that share a database and that each have their own apps.</summary>
internal sealed class HostsSim(int seed = 1)
{
    private uint _lastId;

    public ClusterSim Sim { get; } = new(seed, nodes: 0, loop => new SimDatabase(loop));

    public SimTables Tables => Sim.Database!.Tables;

    /// <summary>Id of the host that starts next.</summary>
    public NodeId NextId => new(_lastId + 1);

    /// <summary>Number of changes of an owner so far.</summary>
    public long Moves => Tables.Shards.Sum(shard => shard.Epoch);

    public void Run(Func<Task> story) => Sim.Run(story);

    public Task<ClusterSimNode> StartAsync(params TestApp[] apps)
    {
        Sim.OwnApps[++_lastId] = apps;
        return Sim.JoinAsync(_lastId);
    }

    public Task StopAsync(ClusterSimNode host) => Sim.StopAsync(host.Id);

    public Task DelayAsync(double seconds) => Sim.Loop.DelayAsync(seconds);

    /// <summary>Waits until no shard has moved for 10 s.</summary>
    public async Task SettleAsync()
    {
        for (var (round, before) = (0, -1L); before != Moves; round++)
        {
            Assert.True(round < 10, "the shards keep moving");
            before = Moves;
            await DelayAsync(10);
        }
    }

    public int ShardsOf(ClusterSimNode host) =>
        Tables.Shards.Count(shard => shard.Node.Value == host.Id);

    /// <summary>Returns the ids of the hosts that own partitions of an app, in order.</summary>
    public uint[] OwnersOf(string app, int partitions = 1) =>
        [
            .. Enumerable
                .Range(0, partitions)
                .Select(number => PartitionOwners.ShardOf(new PartitionId(app, number)))
                .Select(shard => Tables.Shards[shard].Node.Value)
                .Distinct()
                .Order(),
        ];

    public static async Task<IReadOnlyList<DeadLetter>> DeadLettersAsync(ClusterSimNode host) =>
        (await host.On(async () => await host.Node.DeadLetters.ListAsync(new()))).Letters;

    public static async Task<long> CountAsync(ClusterSimNode host, string app, string key) =>
        long.Parse(await host.GetAsync(app, key) ?? "0", null);

    /// <summary>Adds 1 to the number in a key.</summary>
    public static async Task AddAsync(ScriptCall call, string key) =>
        await call.SetAsync(key, $"{long.Parse(await call.GetAsync(key) ?? "0", null) + 1}");

    public static Task SendAsync(ScriptCall call, string function) =>
        call.CommitAsync(new KvBatch().Enqueue(function, "m"u8.ToArray()));
}
