using System.Text;
using Waverless.Apps;
using Waverless.Jobs;
using Waverless.Simulation;
using Waverless.Simulation.Clusters;
using Waverless.Simulation.Databases;

namespace Waverless.Kv.Messages;

/// <summary>Clients send numbered messages in random ways, each after the previous one.</summary>
public sealed class SendOrderSimulationTests
{
    private const int Clients = 3;
    private const int Rounds = 30;

    private static readonly string[] Senders = ["atomic", "immediate"];
    private static readonly string[] Chains = ["key", "message", "ordered"];

    [FullRunTheory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void A_send_that_has_returned_is_ordered_before_later_sends(
        int nodes,
        bool hasDatabase
    ) => SimSeeds.Run(2, 10, seed => new Story(seed, nodes, hasDatabase).Run(isMoving: false));

    [FullRunFact]
    [ExpectsLog(Faults.Peers)]
    public void Sends_keep_their_order_while_partitions_move_to_a_new_node() =>
        SimSeeds.Run(2, 5, seed => new Story(seed, 2, hasDatabase: true).Run(isMoving: true));

    private sealed class Story(int seed, int nodes, bool hasDatabase)
    {
        private readonly ClusterSim _sim = new(
            seed,
            nodes,
            hasDatabase ? loop => new SimDatabase(loop) : null
        );
        private readonly Random _random = new(seed);
        private readonly List<string> _received = [];

        private ClusterSimNode AnyNode => _sim.Nodes[(uint)_random.Next(1, nodes + 1)];

        private string AnyKey => $"p{_random.Next(50)}";

        public void Run(bool isMoving)
        {
            AddApps();
            _sim.Run(async () =>
            {
                await _sim.ConvergedAsync();
                await _sim.Loop.DelayAsync(isMoving || hasDatabase ? 20 : 0);
                var moving = isMoving ? JoinAsync() : Task.CompletedTask;
                await Task.WhenAll(
                    Enumerable.Range(0, Clients).Select(client => SendAsync($"c{client}", moving))
                );
                await moving;
            });
        }

        private static KvBatch Send(KvBatch batch, string text) =>
            batch.Enqueue(
                "to/take",
                Encoding.UTF8.GetBytes(text),
                new MessageOptions { OrderingKey = text.Split(' ')[0] }
            );

        private async Task JoinAsync()
        {
            var node = await _sim.JoinAsync((uint)nodes + 1);
            await _sim.UntilAsync(() =>
                Enumerable.Range(0, 8).Any(at => _sim.OwnerOf("from", at) == node.Id)
            );
            await _sim.Loop.DelayAsync(0.3);
        }

        private void AddApps()
        {
            var (from, to) = (_sim.App("from"), _sim.App("to"));
            from.Partitions = to.Partitions = 8;
            to.Function(
                "take",
                f => f.OnMessage(),
                call =>
                {
                    _received.Add(call.Text);
                    return Task.CompletedTask;
                }
            );
            foreach (var name in Senders)
            {
                from.Function(
                    name,
                    f =>
                        f.Post()
                            .OnMessage()
                            .Sends("to/take")
                            .Commit(Enum.Parse<CommitMode>(name, ignoreCase: true)),
                    call => call.CommitAsync(Send(new(), call.Text))
                );
            }

            from.Function(
                "triggered",
                f =>
                    f.OnSet("next_{}").ValueAtEvent().Sends("to/take").Commit(CommitMode.Immediate),
                call =>
                    call.CommitAsync(
                        Send(new(), Encoding.UTF8.GetString(call.Invocation.Event!.Payload.Span))
                    )
            );
            from.Function(
                "chain",
                f =>
                    f.Post()
                        .Writes("next_{}")
                        .Sends("to/take")
                        .Sends("from/atomic")
                        .Sends("from/immediate")
                        .Commit(CommitMode.Atomic),
                ChainAsync
            );
        }

        private async Task ChainAsync(ScriptCall call)
        {
            var parts = call.Text.Split(',');
            var (batch, second) = (Send(new(), parts[1]), Encoding.UTF8.GetBytes(parts[2]));
            var how = Chains[_random.Next(Chains.Length)];
            var options = new MessageOptions
            {
                PartitionKey = AnyKey,
                OrderingKey = how == "ordered" ? "any" : null,
            };
            await call.CommitAsync(
                how == "key"
                    ? batch.Set($"next_{parts[0]}", second)
                    : batch.Enqueue(Senders[_random.Next(2)], second, options)
            );
        }

        private async Task SendAsync(string client, Task moving)
        {
            var sent = new List<string>();
            string Next()
            {
                sent.Add($"{client} {sent.Count}");
                return sent[^1];
            }

            for (var round = 0; round < Rounds || !moving.IsCompleted; round++)
            {
                var (node, key, sender) = (AnyNode, AnyKey, $"from/{Senders[_random.Next(2)]}");
                switch (_random.Next(6))
                {
                    case 0:
                        await CommitAsync(node, Send(new(), Next()));
                        break;
                    case 1:
                        await CommitAsync(node, Send(Send(Send(new(), key), Next()), Next()));
                        break;
                    case 2:
                        var call = await node.CallAsync(sender, Next(), partition: key);
                        Assert.True(call.IsCompleted, call.Error);
                        break;
                    case 3:
                        var options = new JobOptions { OrderingKey = client };
                        var id = node.Node.Jobs.NewId("to/take", options);
                        await CommitAsync(
                            node,
                            Send(new(), key)
                                .EnqueueJob(id, "to/take", Encoding.UTF8.GetBytes(Next()), options)
                        );
                        break;
                    case 4:
                        await RunJobAsync(node, sender, key, Next());
                        break;
                    default:
                        var chain = await node.CallAsync(
                            "from/chain",
                            $"{key},{Next()},{Next()}",
                            partition: key
                        );
                        Assert.True(chain.IsCompleted, chain.Error);
                        await _sim.UntilAsync(() => _received.Contains(sent[^1]));
                        break;
                }
            }

            await _sim.UntilAsync(() => !sent.Except(_received).Any());
            Assert.Equal(sent, _received.Intersect(sent));
        }

        private static async Task CommitAsync(ClusterSimNode node, KvBatch batch)
        {
            var result = await node.On(async () => await node.Store("from").CommitAsync(batch));
            Assert.True(result.IsCommitted, result.Reason);
        }

        // Polls, because a wait would hide the time between the job's commit and its delivery.
        private Task<string> RunJobAsync(
            ClusterSimNode node,
            string function,
            string key,
            string text
        ) =>
            node.On(async () =>
            {
                var jobs = node.Node.Jobs;
                var id = await jobs.EnqueueAsync(
                    function,
                    Encoding.UTF8.GetBytes(text),
                    new JobOptions { PartitionKey = key }
                );
                while (await jobs.FindAsync(id) is not { HasEnded: true })
                {
                    await _sim.Loop.DelayAsync(0.001);
                }

                return id;
            });
    }
}
