using System.Security.Cryptography;
using System.Text;
using Waverless.Apps.Packaging;
using Waverless.Apps.Reading;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;

namespace Waverless.Apps;

/// <summary>The structures that keep a node with thousands of apps quick.</summary>
public sealed class ManyAppsTests
{
    [Fact]
    public void The_table_of_apps_behaves_like_an_ordered_dictionary_and_keeps_earlier_versions()
    {
        var random = new Random(7);
        var (table, expected) = (AppTable<int>.Empty, new OrderedDictionary<string, int>());
        var saved = new List<(AppTable<int> Table, KeyValuePair<string, int>[] Entries)>();
        for (var step = 0; step < 4_000; step++)
        {
            var app = $"app{random.Next(1_200)}";
            Assert.Equal(expected.GetValueOrDefault(app, -1), table.GetValueOrDefault(app, -1));
            if (random.Next(4) == 0)
            {
                expected.Remove(app);
                table = table.Without(app);
            }
            else
            {
                table = table.With(app, expected[app] = step);
            }

            if (step % 200 == 0)
            {
                saved.Add((table, [.. expected]));
            }
        }

        Assert.Equal(expected.Count, table.Count);
        Assert.All(saved, one => Assert.Equal(one.Entries, one.Table.ToArray()));
    }

    [Theory]
    [InlineData("fns: {f: {rpc: , kvs: {'k_{}': [get]}}}")]
    [InlineData("fns: {f: {rpc: , sends: [g]}, g: {messages: }}")]
    [InlineData("fns: {f: {rpc: , kvs: {'@other/k_{}': [get]}}}")]
    [InlineData("named_limits: {api: {concurrency: 1}}\nfns: {f: {rpc: , limited_by: [api]}}")]
    public void A_stored_manifest_means_the_same_after_another_app_has_used_it(string yaml)
    {
        ReadStored(yaml, "first");

        Assert.Equal(
            AppPackage.Create(ManifestReader.Parse(yaml, "app.yaml", "second")[0]).ContentHash,
            AppPackage.Create(ReadStored(yaml, "second")).ContentHash
        );
    }

    [Fact]
    public void The_hash_covers_the_limits_of_apps_that_share_their_functions()
    {
        var first = ReadStored("fns: {f: {rpc: }}", "first");
        var second = first with { Limits = first.Limits with { Queue = 7 } };
        Assert.NotEqual(
            AppPackage.Create(first).ContentHash,
            AppPackage.Create(second).ContentHash
        );
    }

    [Fact]
    public void The_hash_is_that_of_its_parts_for_files_around_the_size_of_its_buffer()
    {
        var manifest = ReadStored("fns: {f: {rpc: }}", "app");
        for (var size = 0; size < 2_200; size += 3)
        {
            var text = new string('x', size);
            string[] parts =
            [
                "waverless-package-1",
                "app",
                ManifestText.Describe(manifest),
                "a",
                text,
                "b",
                text,
            ];
            var all = new List<byte>();
            foreach (var part in parts.Select(Encoding.UTF8.GetBytes))
            {
                all.AddRange([.. BitConverter.GetBytes(part.LongLength), .. part]);
            }

            var content = Encoding.UTF8.GetBytes(text);
            Assert.Equal(
                Convert.ToHexStringLower(SHA256.HashData(all.ToArray())),
                AppPackage.Create(manifest, [new("a", content), new("b", content)]).ContentHash
            );
        }
    }

    [Fact]
    public void A_start_does_not_scan_the_store_for_apps_without_data_or_timers()
    {
        var sim = new Sim();
        sim.Apps.AddRange(Enumerable.Range(0, 20).Select(Tenant));
        sim.Run(async () => Assert.InRange((await sim.BootAsync()).Engine.Scans, 0, 2));
    }

    [Fact]
    public void A_deployment_finds_the_partitions_of_its_app_without_listing_all_partitions()
    {
        var sim = new Sim();
        sim.Run(async () =>
        {
            var node = await sim.BootAsync();
            PartitionId[] stored = [new("t1", 0), new("t1", 255), new("t10", 3)];
            foreach (var partition in stored)
            {
                var commit = new Commit();
                commit.Put("k"u8, "v"u8);
                commit.Stamp(default, sim.Time.GetUtcNow().ToUnixTimeMilliseconds(), 0);
                await node.Engine.CommitAsync(partition, commit, default);
            }

            await sim.DelayAsync(10);
            var before = node.Engine.Listings;
            await node.Node.Deployer.DeployAsync(sim.Runtime.Version(Tenant(1)), default);
            await sim.DelayAsync(10);
            Assert.Equal(stored[..2], node.Engine.PartitionsOf("t1"));
            Assert.Equal(before, node.Engine.Listings);
        });
    }

    [Theory]
    [InlineData(100, 70, 2)]
    [InlineData(600_000, 3, 1)]
    public void A_joining_node_acknowledges_a_page_of_apps_in_one_commit(
        int bytes,
        int apps,
        int commits
    )
    {
        var sim = new ClusterSim(nodes: 1)
        {
            Depots = true,
            Moves = true,
            PackedBytes = bytes,
        };
        sim.Run(async () =>
        {
            var first = sim.Nodes[1];
            foreach (var app in Enumerable.Range(0, apps).Select(Tenant))
            {
                await sim.DeployAsync(first, app);
            }

            var joined = await sim.JoinAsync(2);
            Assert.Equal(apps, joined.Node.Catalog.Current.Apps.Count);
            var page = await first.On(() =>
                first.Node.Cluster!.Metadata.ScanAsync(KvRange.Prefix("ack/")).AsTask()
            );
            var acks = page.Entries.Where(entry => entry.Key.Span.EndsWith("/On/2"u8)).ToList();
            Assert.Equal(apps, acks.Count);
            Assert.Equal(commits, acks.DistinctBy(entry => entry.Number).Count());
        });
    }

    private static TestApp Tenant(int number) =>
        new TestApp($"t{number}").Function("f", f => f.Rpc(), _ => Task.CompletedTask);

    private static AppManifest ReadStored(string yaml, string app) =>
        ManifestReader.Parse(
            Encoding.UTF8.GetBytes(yaml),
            app,
            new ErrorList("app.yaml") { AcceptsIneffective = true }
        )[0];
}
