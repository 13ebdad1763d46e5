using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Repartitioning;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Timers;

namespace Waverless.Apps;

/// <summary>Each version finds the data of its app, whatever partitions it declares.</summary>
public sealed class PartitionLayoutTests
{
    private readonly Sim _sim = new();

    [FullRunTheory]
    [InlineData(1, 16, 0)]
    [InlineData(16, 1, 0)]
    [InlineData(16, 32, 0)]
    [InlineData(16, 3, 0)]
    [InlineData(16, 16, 1)]
    public void Keys_and_blobs_move_with_their_revisions_and_expiry_times(
        int before,
        int after,
        int placeholder
    ) =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(before, 0));
            var store = node.Store("shop");
            var content = new byte[3_000_000];
            _sim.Random.NextBytes(content);
            await FillAsync(store);
            await store.SetTextAsync("cart_7_milk", "x", TimeSpan.FromHours(1));
            await store.SetBlobAsync("cart_7_photo", new MemoryStream(content));
            var expected = await ContentAsync(node.Node);

            await DeployAsync(node, Version(after, placeholder));
            await SettledAsync(node, after);

            Assert.Equal(expected, await ContentAsync(node.Node));
            using var blob = await store.OpenBlobReadAsync("cart_7_photo");
            using var copy = new MemoryStream();
            await blob!.CopyToAsync(copy);
            Assert.True(content.AsSpan().SequenceEqual(copy.ToArray()));
            var written = await store.SetTextAsync("cart_7_tea", "y");
            Assert.True(written.Revision.Number > expected.Max(entry => entry.Revision));
        });

    [FullRunFact]
    public void A_crash_at_any_commit_loses_no_key_and_revives_no_deleted_key()
    {
        var (crashAt, hasCrashed) = (0, true);
        while (hasCrashed)
        {
            var (test, left) = (new PartitionLayoutTests(), ++crashAt);
            test._sim.Run(async () =>
            {
                var node = await test.BootAsync(Version(2, 0));
                await FillAsync(node.Store("shop"));
                node.Engine.CrashAfter = (_, _) => --left == 0;
                await test.DeployAsync(node, Version(3, 0));
                await test._sim.UntilAsync(() => node.IsDead || !node.Node.Layouts.Changes.Any());
                hasCrashed = node.IsDead;
                node.Crash();

                // Every second restart is a rollback.
                var partitions = 2 + (crashAt % 2);
                node = await test.BootAsync(Version(partitions, 0));
                for (var i = 0; i < 10; i++)
                {
                    Assert.True(
                        (await node.Store("shop").DeleteAsync($"cart_{i}_tea")).IsCommitted
                    );
                }

                await test.SettledAsync(node, partitions);
                Assert.Equal(
                    Enumerable.Range(10, 10).Select(i => $"cart_{i}_tea"),
                    (await ContentAsync(node.Node)).Select(entry => entry.Key)
                );
            });
        }

        Assert.True(crashAt > 50, $"{crashAt} commits");
    }

    [FullRunFact]
    public void Writes_and_scans_see_each_key_once_during_the_change() =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(2, 0));
            var model = new SortedDictionary<string, ulong>(StringComparer.Ordinal);
            for (var i = 0; i < 2_500; i++)
            {
                model[$"cart_{i}_tea"] = (
                    await node.Store("shop").SetTextAsync($"cart_{i}_tea", "x")
                )
                    .Revision
                    .Number;
            }

            var steps = new HashSet<LayoutStep>();
            node.Engine.Delay = () => _sim.Random.Next(1, 5);
            await DeployAsync(node, Version(5, 0));
            while (node.Node.Layouts.Changes.FirstOrDefault() is { } change)
            {
                steps.Add(change.Step);
                var key = $"cart_{_sim.Random.Next(5_000)}_tea";
                var isNew = !model.Remove(key);
                var result = await (
                    isNew
                        ? node.Store("shop").SetTextAsync(key, "x")
                        : node.Store("shop").DeleteAsync(key)
                );
                Assert.True(result.IsCommitted, result.Reason);
                if (isNew)
                {
                    model[key] = result.Revision.Number;
                }

                Assert.True(
                    model
                        .Select(one => (one.Key, one.Value, 0L))
                        .SequenceEqual(await ContentAsync(node.Node)),
                    $"{change}"
                );
            }

            Assert.Superset(new HashSet<LayoutStep> { LayoutStep.Copy, LayoutStep.Clean }, steps);
        });

    [Theory]
    [InlineData(CommitMode.Atomic, 2)]
    [InlineData(CommitMode.Immediate, 1)]
    public void A_function_that_outlasts_the_switch_writes_to_the_new_partition(
        CommitMode mode,
        int expectedRuns
    ) =>
        _sim.Run(async () =>
        {
            var runs = 0;
            var node = await BootAsync(Version(1, 0));
            await FillAsync(node.Store("shop"));
            node.Engine.Delay = () => 1;
            await DeployAsync(
                node,
                Version(16, 0)
                    .Function(
                        "slow",
                        f => f.Rpc().Reads("cart_{}_{}").Writes("cart_{}_{}").Commit(mode),
                        async call =>
                        {
                            runs++;
                            var before = await call.GetAsync("cart_7_tea");
                            await _sim.DelayAsync(3_000);
                            await call.SetAsync("cart_7_tea", before + "y");
                        }
                    )
            );

            var result = await node.Node.Invoker.InvokeAsync(
                new InvocationRequest(FunctionAddress.Parse("shop/slow"), default)
                {
                    PartitionKey = "7",
                }
            );

            Assert.True(result.IsCompleted, result.Error);
            Assert.Equal(
                ("xy", expectedRuns),
                (await node.Store("shop").GetTextAsync("cart_7_tea"), runs)
            );
        });

    [Fact]
    public void The_store_rejects_an_outdated_layout_and_ends_its_watches() =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(1, 0));
            var outdated = node.Node.Catalog.Current.Apps["shop"].Partitions.IdOf(0);
            await FillAsync(node.Store("shop"));
            await using var watch = node.Store("shop")
                .WatchAsync(await node.Store("shop").GetRevisionAsync())
                .GetAsyncEnumerator();
            var next = watch.MoveNextAsync();
            await DeployAsync(node, Version(16, 0));
            await SettledAsync(node, 16);

            var commit = new Commit();
            commit.Put("cart_7_tea"u8, "y"u8);
            Assert.Equal(
                CommitRejection.Unavailable,
                (await node.Engine.CommitAsync(outdated, commit, default)).Rejection
            );
            await Assert.ThrowsAsync<StorageException>(async () =>
                await node.Engine.ScanAsync(outdated, KvRange.Prefix(""), default, default)
            );
            Assert.Equal(
                StorageError.Compacted,
                (await Assert.ThrowsAsync<StorageException>(async () => await next)).Error
            );
        });

    [Fact]
    public void Timers_with_the_same_name_all_survive_when_their_partitions_merge() =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(4, 0));
            for (var partition = 0; partition < 4; partition++)
            {
                await node
                    .Node.Timers("shop")
                    .SetAsync(
                        new NamedTimer(
                            "daily",
                            "put",
                            FunctionTimer.Once(_sim.Time.GetUtcNow().AddDays(1))
                        ),
                        partition
                    );
            }

            await DeployAsync(node, Version(1, 0));
            await SettledAsync(node, 1);

            Assert.Equal(4, (await node.Node.Timers("shop").ListAsync()).Count);
        });

    [Fact]
    public void A_change_that_cannot_continue_shows_in_health_and_the_app_keeps_running() =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(1, 0));
            node.Engine.Fault = (partition, _) =>
                partition.Number == 3
                    ? CommitResult.Rejected(CommitRejection.StorageFull, "The disk is full")
                    : null;
            await DeployAsync(node, Version(16, 0));
            await _sim.UntilAsync(() => node.Node.Health.Failing.Count > 0);

            Assert.Equal(
                "Repartitioning app shop failed: The disk is full.",
                node.Node.Health.Failing[0].Text
            );
            await FillAsync(node.Store("shop"));
            node.Engine.Fault = null;
            await SettledAsync(node, 16);
            Assert.Equal(20, (await ContentAsync(node.Node)).Count);
            Assert.Empty(node.Node.Health.Failing);
        });

    [Fact]
    public void A_cluster_keeps_its_layout_until_a_node_that_is_down_has_returned()
    {
        var sim = new ClusterSim { Depots = true, TriesVersions = true };
        sim.Run(async () =>
        {
            var first = sim.Nodes[1];
            await sim.DeployAsync(first, Version(16, 0));
            await first.Scheduler.Start(() => FillAsync(first.Store("shop")));
            var down = sim.OwnerOf("shop") is 3 ? 2u : 3u;
            sim.Crash(down);

            await sim.DeployAsync(first, Version(32, 0));
            await sim.Loop.DelayAsync(5);
            Assert.Equal(16, first.Node.Catalog.Current.Apps["shop"].Partitions.Count);
            await sim.BootAsync(down);
            await sim.UntilAsync(() => !first.Node.Layouts.Changes.Any());

            Assert.Equal(32, first.Node.Catalog.Current.Apps["shop"].Partitions.Count);
            Assert.Equal(20, (await first.On(() => ContentAsync(first.Node))).Count);
        });
    }

    [Fact]
    public void An_app_without_data_may_change_its_partitions()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            await node.Store("shop").SetTextAsync("other", "x");
            for (var i = 0; i < 20; i++)
            {
                await node.Store("shop").DeleteAsync($"cart_{i}_tea");
            }

            await DeployAsync(node, Version(32, 1));
            Assert.Equal("x", await node.Store("shop").GetTextAsync("other"));
        });
    }

    [Fact]
    public void A_new_pattern_without_keys_may_select_a_partition()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            await DeployAsync(node, WithOrders());
            Assert.Equal("x", await node.Store("shop").GetTextAsync("cart_7_tea"));
        });
    }

    [Fact]
    public void Keys_of_a_removed_function_are_readable_after_the_function_is_restored()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(WithOrders());
            for (var i = 0; i < 20; i++)
            {
                await node.Store("shop").SetTextAsync($"order_{i}", "x");
            }

            await DeployAsync(node, Version(16, 0));
            await DeployAsync(node, WithOrders());
            Assert.Equal("x", await node.Store("shop").GetTextAsync("order_7"));
        });
    }

    [Fact]
    public void Data_that_is_older_than_the_stored_settings_does_not_prevent_a_start()
    {
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(16, 0));
            await FillAsync(node.Store("shop"));
            node.Crash();
            _sim.Layouts = new MemoryPartitionLayouts();
            await BootAsync(Version(32, 0));
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(16)]
    public void Data_that_is_restored_from_before_a_change_is_found(int partitions) =>
        _sim.Run(async () =>
        {
            var node = await BootAsync(Version(1, 0));
            await FillAsync(node.Store("shop"));
            node.Crash();
            _sim.Layouts.Save(
                "shop",
                new PartitionLayout(16, [new(KeyPattern.Parse("cart_{}_{}"), 0)])
            );

            node = await BootAsync(Version(partitions, 0));
            await SettledAsync(node, partitions);

            Assert.Equal(20, (await ContentAsync(node.Node)).Count);
        });

    [Fact]
    public void A_new_app_with_partitions_is_deployed_while_a_node_is_down()
    {
        var sim = new ClusterSim { Depots = true, TriesVersions = true };
        sim.Run(async () =>
        {
            sim.Crash(sim.OwnerOf("shop") is 1 ? 2u : sim.OwnerOf("shop"));
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            Assert.Equal(16, sim.Nodes[1].Node.Catalog.Current.Apps["shop"].Manifest.Partitions);
        });
    }

    [Fact]
    public void Functions_with_partitions_are_added_and_removed_while_a_node_is_down()
    {
        var sim = new ClusterSim { Depots = true, TriesVersions = true };
        sim.Run(async () =>
        {
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            sim.Crash(sim.OwnerOf("shop") is 3 ? 2u : 3u);
            await sim.DeployAsync(sim.Nodes[1], WithOrders());
            await sim.DeployAsync(sim.Nodes[1], Version(16, 0));
            Assert.Single(sim.Nodes[1].Node.Catalog.Current.Apps["shop"].Manifest.Functions);
        });
    }

    private static async Task FillAsync(IKvStore store)
    {
        for (var i = 0; i < 20; i++)
        {
            await store.SetTextAsync($"cart_{i}_tea", "x");
        }
    }

    private static TestApp Version(int partitions, int placeholder)
    {
        var app = new TestApp("shop") { Partitions = partitions };
        app.Function("put", f => f.Rpc().Writes("cart_{}_{}"), _ => Task.CompletedTask);
        return partitions == 1
            ? app
            : app.With(
                "put",
                function =>
                    function with
                    {
                        Kvs =
                        [
                            .. function.Kvs.Select(grant =>
                                grant with
                                {
                                    PartitionPlaceholder = placeholder,
                                }
                            ),
                        ],
                    }
            );
    }

    /// <summary>Returns a version with a further function that uses keys of its own.</summary>
    private static TestApp WithOrders() =>
        Version(16, 0).Function("add", f => f.Rpc().Writes("order_{}"), _ => Task.CompletedTask);

    private Task<SimNode> BootAsync(TestApp app)
    {
        _sim.Apps.Clear();
        _sim.Apps.Add(app);
        return _sim.BootAsync();
    }

    private Task<DeployedApp> DeployAsync(SimNode node, TestApp app) =>
        node.Node.Deployer.DeployAsync(_sim.Runtime.Version(app), default);

    private async Task SettledAsync(SimNode node, int partitions)
    {
        await _sim.UntilAsync(() => !node.Node.Layouts.Changes.Any());
        Assert.Equal(partitions, node.Node.Catalog.Current.Apps["shop"].Partitions.Count);
    }

    /// <summary>Returns the keys of all partitions, and checks that each is in its place.</summary>
    private static async Task<List<(string Key, ulong Revision, long DeadlineMs)>> ContentAsync(
        Node node
    )
    {
        var (layout, found) = (node.Catalog.Current.Apps["shop"].Partitions, new List<KvEntry>());
        for (var number = 0; number < 32; number++)
        {
            for (KvKey? next = "c"; next is { } from; )
            {
                var page = await node.Engine.ScanAsync(
                    layout.IdOf(number),
                    KvRange.Prefix("").ContinueAt(from),
                    default,
                    default
                );
                Assert.DoesNotContain(
                    page.Entries,
                    entry => layout.PartitionOf(entry.Key.Span) != number
                );
                found.AddRange(page.Entries);
                next = page.Next;
            }
        }

        return
        [
            .. found
                .Select(entry => ($"{entry.Key}", entry.Number, entry.DeadlineMs))
                .OrderBy(entry => entry.Item1, StringComparer.Ordinal),
        ];
    }
}
