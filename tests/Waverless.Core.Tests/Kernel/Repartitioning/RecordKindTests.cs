using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Repartitioning;

public sealed class RecordKindTests
{
    [Fact]
    public void A_simulated_node_reports_a_system_key_without_a_kind()
    {
        var (sim, log) = (new Sim(1), new List<string>());
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            var engine = new DeclaredRecords(node.Engine) { Report = log.Add };
            engine.UseKinds(node.Node.Catalog.Plugins);
            var commit = new Commit();
            commit.Stamp(default, sim.Time.GetUtcNow().ToUnixTimeMilliseconds(), 0);
            commit.Put("call/1"u8, default, KeyArea.System);
            commit.Put("note/1"u8, default, KeyArea.System);
            await engine.CommitAsync(new("shop", 0), commit, default);
        });

        Assert.Contains("note/1", Assert.Single(log), StringComparison.Ordinal);
    }

    // A node of an earlier release continues a copy at the stored number of its range.
    // It skips the last range, which gets records only after such nodes have left.
    [Fact]
    public void The_built_in_kinds_keep_the_released_ranges_of_a_copy()
    {
        var sim = new Sim(1);
        sim.Run(async () =>
            Assert.Equal(
                ["", "blob/", "timer/", "workflow", "placed-"],
                RecordCopier
                    .RangesOf((await sim.BootAsync()).Node.Catalog.Plugins)
                    .Select(one => one.Range.From.ToString())
            )
        );
    }
}
