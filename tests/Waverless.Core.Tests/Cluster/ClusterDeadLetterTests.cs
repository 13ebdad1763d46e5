using Waverless.Events;
using Waverless.Kv;
using Waverless.Simulation.Clusters;

namespace Waverless.Cluster;

/// <summary>Every node can list, replay and drop the dead letters of all nodes.</summary>
public sealed class ClusterDeadLetterTests
{
    private const int Apps = 12;

    private readonly ClusterSim _sim = new();
    private readonly List<string> _ran = [];
    private bool _isHealthy;

    public ClusterDeadLetterTests()
    {
        for (var i = 0; i < Apps; i++)
        {
            _sim.App($"app-{i:d2}")
                .Function(
                    "on",
                    f => f.OnSet("in_{}").Retry(attempts: 1),
                    call =>
                    {
                        if (!_isHealthy)
                        {
                            throw new InvalidOperationException("It is broken.");
                        }

                        _ran.Add(call.Invocation.Address.App);
                        return Task.CompletedTask;
                    }
                );
        }
    }

    private static IEnumerable<string> Names =>
        Enumerable.Range(0, Apps).Select(i => $"app-{i:d2}");

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void Every_node_lists_all_dead_letters_of_the_cluster_in_pages() =>
        Run(async () =>
        {
            Assert.True(Names.Select(app => _sim.OwnerOf(app)).Distinct().Count() > 1);
            foreach (var node in _sim.Nodes.Values)
            {
                var found = new List<DeadLetter>();
                DeadLetterId? next = null;
                do
                {
                    var page = await ListAsync(node, new() { Limit = 5, After = next });
                    Assert.InRange(page.Letters.Count, 1, 5);
                    found.AddRange(page.Letters);
                    next = page.Next;
                } while (next is not null);

                Assert.Equal(Names, found.Select(letter => letter.Function.App));
                var last = found[^1];
                Assert.Equal(last.Id, (await FindAsync(node, last.Id))?.Id);
                Assert.Contains("broken", last.LastError?.Text, StringComparison.Ordinal);
            }
        });

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void Any_node_replays_or_drops_dead_letters_by_id_or_by_query() =>
        Run(async () =>
        {
            _isHealthy = true;
            foreach (var node in _sim.Nodes.Values)
            {
                var letters = node.Node.DeadLetters;
                var page = await ListAsync(node, new() { Limit = 2 });
                Assert.True(
                    await node.On(async () => await letters.ReplayAsync(page.Letters[0].Id))
                );
                Assert.True(await node.On(async () => await letters.DropAsync(page.Letters[1].Id)));
                Assert.False(
                    await node.On(async () => await letters.DropAsync(page.Letters[1].Id))
                );
            }

            await _sim.DrainedAsync();
            Assert.Equal(["app-00", "app-02", "app-04"], _ran);
            var first = _sim.Nodes[1];
            var none = new DeadLetterQuery { KeyPrefix = "out_" };
            Assert.Equal(0, await first.On(async () => await Of(first).DropAllAsync(none)));
            Assert.Equal(6, await first.On(async () => await Of(first).ReplayAllAsync(new())));
            await _sim.DrainedAsync();
            Assert.Equal(9, _ran.Count);
            Assert.Empty((await ListAsync(first, new())).Letters);
        });

    [Fact]
    [ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
    public void Listing_dead_letters_throws_if_a_live_node_is_unreachable() =>
        Run(async () =>
        {
            _sim.Network.Cut([new NodeId(1)], [new NodeId(2)]);
            var refused = await Assert.ThrowsAsync<StorageException>(() =>
                ListAsync(_sim.Nodes[1], new())
            );
            Assert.Contains("node 2", refused.Message, StringComparison.Ordinal);
        });

    private static IDeadLetters Of(ClusterSimNode node) => node.Node.DeadLetters;

    private static Task<DeadLetterPage> ListAsync(ClusterSimNode node, DeadLetterQuery query) =>
        node.On(async () => await Of(node).ListAsync(query));

    private static Task<DeadLetter?> FindAsync(ClusterSimNode node, DeadLetterId id) =>
        node.On(async () => await Of(node).FindAsync(id));

    private void Run(Func<Task> story) =>
        _sim.Run(async () =>
        {
            await _sim.ConvergedAsync();
            foreach (var app in Names)
            {
                Assert.True((await _sim.Nodes[1].SetAsync(app, "in_1", "x")).IsCommitted);
            }

            await _sim.DrainedAsync();
            await story();
        });
}
