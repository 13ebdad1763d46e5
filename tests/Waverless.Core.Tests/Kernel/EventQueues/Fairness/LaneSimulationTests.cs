using System.Globalization;
using System.Text;
using Waverless.Apps;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Simulation;

namespace Waverless.Events;

/// <summary>Random messages in lanes with little memory, slow reads, pauses, failures and crashes.</summary>
public sealed class LaneSimulationTests
{
    [DeepRunFact]
    [ExpectsLog(LogId.EventFailed, LogId.BatchFailed, LogId.TooManyKeys)]
    public void Every_message_runs_once_and_in_the_order_of_its_ordering_key() =>
        SimSeeds.Run(quick: 60, full: 400, seed => new Story(new Sim(seed)).Run());

    private sealed class Story(Sim sim)
    {
        private static readonly FunctionAddress Work = new("app", "work");

        private readonly List<MessageOptions> _sent = [];
        private readonly List<string> _violations = [];

        // The boot in which each message has last succeeded.
        private readonly Dictionary<int, int> _done = [];
        private readonly HashSet<(int Boot, string Key)> _running = [];
        private SimNode _node = null!;

        public void Run()
        {
            sim.Settings = new()
            {
                AttemptsMax = 100,
                Events = new()
                {
                    LaneMemoryMax = OneOf(2, 8, 32, 128),
                    LaneBytesMax = OneOf(2_000, 1 << 20),
                    LanePostponedMax = OneOf(4, 1_000),
                    LaneDelayedMax = OneOf(4, 1_000),
                    FairKeysMax = OneOf(4, 1_000),
                },
            };
            var batch = OneOf(null, null, new FunctionBatch(5, TimeSpan.FromMilliseconds(20)));
            sim.App("app")
                .Function("work", f => f.OnMessage().Concurrency(OneOf(1, 3, 50)), WorkAsync)
                .With("work", f => f with { Batch = batch });
            sim.Run(SendAllAsync);
        }

        private T OneOf<T>(params T[] values) => values[sim.Random.Next(values.Length)];

        private string? KeyOf(int keys) =>
            sim.Random.Next(keys + 1) is > 0 and var key ? $"k{key}" : null;

        private async Task BootAsync()
        {
            _node = sim.Build();
            _node.Engine.ReadDelay = () => OneOf(0, 0, 1, 5);
            await _node.StartAsync();
        }

        private Task<uint[]> PauseAsync(bool isPaused) =>
            _node.Node.RuleStore.ChangeAsync(
                new RuleScope(null, null, "k1"),
                rule => rule with { IsPaused = isPaused },
                default
            );

        private async Task SendAllAsync()
        {
            await BootAsync();
            var (tenants, orders, plainSteps) = (
                OneOf(0, 2, 20),
                OneOf(0, 2, 10, 300),
                OneOf(0, 10)
            );
            for (var step = 0; step < 30; step++)
            {
                var (batch, isPlain) = (new KvBatch(), step < plainSteps);
                var main = KeyOf(tenants);
                for (var count = OneOf(1, 3, 30); count > 0; count--)
                {
                    var options = new MessageOptions
                    {
                        FairnessKey = isPlain ? null : OneOf(main, main, KeyOf(tenants)),
                        OrderingKey = KeyOf(orders),
                        Priority =
                            isPlain || sim.Random.Next(8) > 0
                                ? MessagePriority.Normal
                                : OneOf(MessagePriority.High, MessagePriority.Low),
                        Delay = TimeSpan.FromMilliseconds(sim.Random.Next(10) == 0 ? 30 : 0),
                    };
                    batch.Enqueue("work", Encoding.UTF8.GetBytes($"{_sent.Count, 200}"), options);
                    _sent.Add(options);
                }

                Assert.True((await _node.Store("app").CommitAsync(batch)).IsCommitted);
                await sim.DelayAsync(OneOf(0, 0, 2, 10, 100));
                switch (sim.Random.Next(20))
                {
                    case 0:
                        _node.Crash();
                        await BootAsync();
                        break;
                    case 1 or 2:
                        await PauseAsync(OneOf(true, false));
                        break;
                    default:
                        break;
                }
            }

            await PauseAsync(false);
            var lane = _node.Node.Events.Lane(new PartitionId("app", 0), Work.Function);
            for (
                var round = 0;
                round < 200
                    && (_done.Count < _sent.Count || await _node.StoredEventsAsync("app") > 0);
                round++
            )
            {
                await sim.DelayAsync(2_000);
            }

            Assert.Empty(_violations);
            var stuck = lane
                .State.Events.Tracked.All.OrderBy(one => one.Order)
                .Select(one => $"{one.State} {one.Stage} {one.OrderingKey}");
            Assert.True(
                _done.Count == _sent.Count,
                $"{string.Join(", ", stuck.Take(12))} with {sim.Settings.Events}"
            );
            Assert.Equal(
                (0L, 0L, 0, 0),
                (
                    _node.Node.Backlog.Of("app"),
                    lane.Queue.Count,
                    lane.Queue.Counts().Ready,
                    lane.State.Events.AvailableCount
                )
            );
            Assert.InRange(lane.Queue.Counts().Shares, 0, 1);
            Assert.Equal(default, lane.Counts());
        }

        private async Task WorkAsync(ScriptCall call)
        {
            var boot = _node.Boot;
            if (call.Invocation.App != _node.Node.Catalog.Current.Apps.GetValueOrDefault("app"))
            {
                // The node has crashed.
                await new TaskCompletionSource().Task;
            }

            var records =
                call.Invocation.Batch?.Pending.Select(pending => pending.Record)
                ?? [call.Invocation.Event!];
            var numbers = records
                .Select(record => int.Parse(record.Payload.Span, CultureInfo.InvariantCulture))
                .ToList();
            var keys = numbers
                .Select(number => _sent[number].OrderingKey)
                .OfType<string>()
                .Distinct()
                .ToList();
            _violations.AddRange(
                keys.Where(key => !_running.Add((boot, key))).Select(key => $"{key} overlaps")
            );
            await sim.DelayAsync(OneOf(0, 1, 10));
            keys.ForEach(key => _running.Remove((boot, key)));
            if (call.Invocation.Attempt < 3 && sim.Random.Next(30) == 0)
            {
                throw new InvalidOperationException("simulated");
            }

            foreach (var number in numbers.Where(_ => boot == _node.Boot))
            {
                Check(number, boot);
            }
        }

        private void Check(int number, int boot)
        {
            var before =
                _sent[number] is { OrderingKey: { } key, Delay.Ticks: 0 } && number > 0
                    ? _sent.FindLastIndex(
                        number - 1,
                        other => other.OrderingKey == key && other.Delay == default
                    )
                    : -1;
            if (
                _done.GetValueOrDefault(number) == boot
                || (before >= 0 && !_done.ContainsKey(before))
            )
            {
                _violations.Add($"{number} ran twice or before {before}");
            }

            _done[number] = boot;
        }
    }
}
