using Waverless.Cluster.Routing;
using Waverless.Events;
using Waverless.Storage;

namespace Waverless.Kv;

public sealed class ClusterSecretTests
{
    [Fact]
    public async Task A_new_cluster_gets_a_random_secret_that_all_nodes_share()
    {
        var ct = TestContext.Current.CancellationToken;
        await using var engine = new MemoryStorageEngine();
        await engine.OpenAsync(new Silent(), TimeProvider.System, ct);
        var first = await new ClusterSecret(TimeProvider.System).GetAsync(engine, ct);
        var second = await new ClusterSecret(TimeProvider.System).GetAsync(engine, ct);
        Assert.Equal(32, first!.Value.Length);
        Assert.Equal(first.Value.ToArray(), second!.Value.ToArray());
    }

    private sealed class Silent : ICommitListener
    {
        public void OnCommitted(
            PartitionId p,
            Revision revision,
            Commit commit,
            ReadOnlySpan<int> skippedOrdinals
        ) { }
    }
}
