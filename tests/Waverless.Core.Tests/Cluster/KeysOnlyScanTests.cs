using Waverless.Apps;
using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Scans that need no values, on another node than the owner.</summary>
public sealed class KeysOnlyScanTests
{
    [Theory]
    [InlineData(CommitMode.Atomic)]
    [InlineData(CommitMode.Immediate)]
    public void One_page_has_all_keys_and_no_value_crosses_the_network(CommitMode commit)
    {
        const int ValueBytes = 500_000;
        var sim = new ClusterSim();
        var owner = sim.OwnerOf("app");
        var other = (owner % 3) + 1;
        KvPage? page = null;
        sim.App("app")
            .Function(
                "list",
                f => f.Reads("k_{}").Writes("k_{}").Commit(commit),
                async call =>
                {
                    await call.SetAsync("k_own", "value");
                    var range = KvRange.Prefix("k_") with { IsKeysOnly = true };
                    page = await call.Host.ScanAsync(range, call.Cancellation);
                }
            )
            .On("list", new() { NodeIds = [(int)other] });
        sim.Run(async () =>
        {
            await sim.ConvergedAsync();
            for (var number = 0; number < 20; number++)
            {
                await sim.Nodes[owner].SetAsync("app", $"k_{number}", new string('x', ValueBytes));
            }

            long sent = 0;
            sim.Network.Sent = packet => sent += packet.Bytes;
            var result = await sim.Nodes[other].CallAsync("app/list");

            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(21, page!.Entries.Count);
            Assert.Null(page.Next);
            Assert.All(page.Entries, entry => Assert.True(entry.Value.IsEmpty));
            Assert.InRange(sent, 1, ValueBytes / 10);
        });
    }
}
