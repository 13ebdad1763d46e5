using Waverless.Apps;
using Waverless.Cluster;
using Waverless.Invocations;
using Waverless.Kv;
using Waverless.Scheduling;

namespace Waverless.Testing.Contracts.Scheduling;

/// <summary>A scheduler returns an offered node or null for every request, and does not throw.</summary>
internal sealed class PickContract : CaseGroup
{
    private SchedulerContract _suite = null!;
    private IScheduler _scheduler = null!;

    private static SchedulingRequest Request { get; } =
        new(
            new FunctionAddress("shop", "buy"),
            TriggerKind.Host,
            new PartitionId("shop", 0),
            new NodeId(2),
            new NodeId(1)
        );

    public override Task SetUpAsync(ContractSuite suite)
    {
        _suite = (SchedulerContract)suite;
        _scheduler = _suite.CreateScheduler();
        return Task.CompletedTask;
    }

    public override Task TearDownAsync() => ReleaseAsync(_scheduler);

    [Case]
    public void The_name_is_lower_case_and_constant()
    {
        var name = _scheduler.Name;
        Assert.Matches("^[a-z][a-z0-9_.-]*$", name);
        Pick(Request, ClusterOf(1, 2));
        Assert.Equal(name, _scheduler.Name);
    }

    [Case]
    public void A_single_node_without_a_load_report_is_handled() => PickAll(ClusterOf(1));

    [Case]
    public void The_owner_and_the_caller_are_selected_only_if_they_are_offered()
    {
        PickAll(ClusterOf(1, 3));
        PickAll(ClusterOf(2, 3));
        PickAll(ClusterOf(3, 4));
    }

    [Case]
    public void Node_ids_can_be_large_and_have_gaps() =>
        PickAll(ClusterOf(7, 1_000, uint.MaxValue));

    [Case]
    public void A_cluster_can_have_hundreds_of_nodes() =>
        PickAll(ClusterOf([.. Enumerable.Range(1, 300).Select(id => (uint)id)]));

    [Case]
    public void A_node_that_has_left_is_not_selected()
    {
        PickAll(ClusterOf(1, 2, 3, 4));
        PickAll(ClusterOf(3, 4) with { Epoch = 2 });
        PickAll(ClusterOf(5) with { Epoch = 3 });
    }

    /// <summary>Affinity rules offer each function another part of the same snapshot.</summary>
    [Case]
    public void Snapshots_of_the_same_epoch_can_offer_different_nodes()
    {
        PickAll(ClusterOf(1, 2));
        PickAll(ClusterOf(3, 4));
    }

    [Case]
    public void A_cluster_whose_nodes_are_all_overloaded_and_suspected_is_handled() =>
        PickAll(
            new(
                1,
                [
                    .. ClusterOf(1, 2, 3)
                        .Nodes.Select(node =>
                            node with
                            {
                                Active = 10_000,
                                Queued = 1_000_000,
                                BacklogMs = 1e9f,
                                Cpu = 1,
                                Memory = 1,
                                IsSuspected = true,
                                Report = 1,
                            }
                        ),
                ]
            )
        );

    [Case]
    public Task Concurrent_picks_in_changing_clusters_select_offered_nodes() =>
        Task.WhenAll(
            Enumerable
                .Range(1, 4)
                .Select(seed =>
                    Task.Factory.StartNew(
                        () =>
                        {
                            var random = new Random(seed);
                            for (var round = 0; round < 100; round++)
                            {
                                PickAll(
                                    RandomCluster(
                                        random,
                                        Enumerable
                                            .Range(1, 12)
                                            .Where(_ => random.Next(2) == 0)
                                            .DefaultIfEmpty(1)
                                    )
                                );
                            }
                        },
                        Ct,
                        TaskCreationOptions.LongRunning,
                        TaskScheduler.Default
                    )
                )
        );

    [Case]
    public async Task A_key_selects_the_same_node_for_every_caller_and_load()
    {
        SkipUnless(_suite.HasKeyAffinity, "HasKeyAffinity is not set.");
        var (random, other) = (new Random(1), _suite.CreateScheduler());
        for (var i = 0; i < 200; i++)
        {
            var request = Request with { Key = (ulong)random.NextInt64() };
            var first = Pick(request, RandomCluster(random, [1, 2, 3, 4]));
            Assert.Equal(first, Pick(request, RandomCluster(random, [1, 2, 3, 4])));
            Assert.Equal(
                first,
                other.Pick(request with { Caller = new(3) }, RandomCluster(random, [1, 2, 3, 4]))
            );
        }

        await ReleaseAsync(other);
    }

    private static ClusterSnapshot ClusterOf(params uint[] ids) =>
        new(1, [.. ids.Select(id => new NodeView(new(id), 1, [], 0))]);

    private static ClusterSnapshot RandomCluster(Random random, IEnumerable<int> ids) =>
        new(
            (ulong)random.Next(),
            [
                .. ids.Select(id => new NodeView(
                    new((uint)id),
                    id / 4.0,
                    id % 2 == 0 ? ["gpu"] : [],
                    random.Next(100)
                )
                {
                    Slots = id,
                    Queued = random.Next(100),
                    BacklogMs = random.Next(10_000),
                    Cpu = random.NextSingle(),
                    Memory = random.NextSingle(),
                    Warm = random.Next(2) == 0 ? null : WarmApps.Create([new("shop", 1)]),
                    Report = (ulong)random.Next(100),
                }),
            ]
        );

    /// <summary>Places requests with and without each optional value.</summary>
    private void PickAll(ClusterSnapshot cluster)
    {
        foreach (var trigger in Enum.GetValues<TriggerKind>())
        {
            var request = Request with { Trigger = trigger };
            Pick(request, cluster);
            Pick(request with { Leader = null }, cluster);
            Pick(request with { Key = 0, CallerWaitMs = 0 }, cluster);
            Pick(request with { Key = ulong.MaxValue }, cluster);
            Pick(request with { Key = int.MaxValue + 1UL }, cluster);
            Pick(request with { PayloadBytes = 3L << 30, CallerWaitMs = 60_000 }, cluster);
            Pick(request with { Home = new("shop", PartitionId.CountMax - 1) }, cluster);
            Pick(
                request with
                {
                    Character = new() { IsStateless = true, RunMs = 500 },
                },
                cluster
            );
            Pick(
                request with
                {
                    Character = new()
                    {
                        RunMs = 0.01f,
                        ColdStartMs = 400,
                        KvCalls = 20,
                        KvBytes = 1e6f,
                    },
                },
                cluster
            );
        }
    }

    private NodeId? Pick(SchedulingRequest request, ClusterSnapshot cluster)
    {
        NodeId? picked;
        try
        {
            picked = _scheduler.Pick(request, cluster);
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException(
                $"Pick threw '{failure.Message}' for {Describe()}.",
                failure
            );
        }

        if (picked is { } node && cluster.IndexOf(node) < 0)
        {
            Assert.Fail(
                $"Pick returned node {node} for {Describe()}. Return an offered node or null."
            );
        }

        return picked;

        string Describe() =>
            $"the nodes [{string.Join(", ", cluster.Nodes.Select(one => one.Id))}] and {request}";
    }
}
