using Waverless.Apps;
using Waverless.Events;
using Waverless.Jobs;
using Waverless.Kv;
using Waverless.Repartitioning;
using Waverless.Timers;
using static Waverless.Workflows.KeyedShop;

namespace Waverless.Workflows;

public sealed class WorkPlacementTests
{
    private static readonly EventRecord Plain = new() { Kind = EventKind.Message };

    [Theory]
    [InlineData("a", null)]
    [InlineData("ü, =%41", "wvl=other,vendor=1")]
    public void An_event_keeps_its_key_apart_from_its_trace_state(string key, string? state)
    {
        var record = Plain with
        {
            PartitionKey = key,
            Flags = EventFlags.Query,
            Trace = new() { State = state },
        };
        var bytes = new byte[record.EncodedBytes];
        record.Encode(bytes);

        var read = EventRecord.Decode(bytes)!;

        Assert.Equal(
            (key, state, EventFlags.Query),
            (read.PartitionKey, read.Trace.State, read.Flags)
        );
    }

    [Fact]
    public void Earlier_events_and_timers_get_the_key_in_their_payload_and_then_stay() =>
        Run(async shop =>
        {
            shop.UseOnePartition();
            await shop
                .Node.Node.Timers("shop")
                .SetAsync(
                    new("t", "add", new FunctionTimer { Cron = "0 0 1 1 *" }) { Payload = Of("a") }
                );
            var to = shop.Next(64);
            var (home, withKey) = (to.PartitionOfValue("a"), Plain with { Payload = Of("a") });
            var timer = Assert.Single(await shop.RecordsAsync("timer/")).Entry;
            var moved = TimerPlacement.Of(shop.App, to, 0, timer.Key.Span, timer.Value.Span);

            Assert.Equal(
                (home, "a", "a"),
                (
                    moved.Partition,
                    TimerKeys.ScopeOf(moved.Key),
                    TimerRecord.Decode(moved.Value)!.PartitionKey
                )
            );
            Assert.Equal((home, "a"), await PlaceAsync(shop, to, 0, "add", withKey));
            shop.App.Partitions = to;
            Assert.Equal((home, "a"), await PlaceAsync(shop, to, home, "declared", withKey));
            Assert.Equal((0, null), await PlaceAsync(shop, to, 5, "total", withKey));
            Assert.Equal(
                (5, null),
                await PlaceAsync(shop, to, 69, "note", withKey with { CreatedMs = long.MaxValue })
            );
            Assert.Equal(
                (home, null),
                await PlaceAsync(shop, to, 5, "note", Plain with { OrderingKey = "a"u8.ToArray() })
            );
            Assert.Equal(
                (home, "a"),
                await PlaceAsync(
                    shop,
                    to,
                    5,
                    "add",
                    new() { Kind = EventKind.KeySet, Key = "n_a"u8.ToArray() }
                )
            );
        });

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void An_app_without_declared_keys_records_the_keys_of_messages_only_with_several_partitions(
        int partitions
    ) =>
        Run(
            async shop =>
            {
                await shop.Store.CommitAsync(
                    new KvBatch().Enqueue(
                        "note",
                        [],
                        new MessageOptions { PartitionKey = "a.b", Delay = TimeSpan.FromDays(1) }
                    )
                );
                var (at, to) = (shop.App.Partitions.IdOfValue("a.b"), shop.Next(64));

                var stored = await shop.Node.Engine.ReadEventsAsync(
                    at,
                    new("note", EventState.Delayed),
                    default,
                    9,
                    default
                );

                Assert.Equal(
                    partitions == 1 ? (0, null) : (to.PartitionOfValue("a.b"), "a.b"),
                    await PlaceAsync(
                        shop,
                        to,
                        at.Number,
                        "note",
                        EventRecord.Decode(Assert.Single(stored).Record.Span)!
                    )
                );
            },
            new(partitions: partitions, isKeyed: false)
        );

    [Fact]
    public void Workflows_from_before_the_keys_continue_in_the_partition_of_their_input() =>
        Run(async shop =>
        {
            shop.UseOnePartition();
            var ids = Enumerable.Range(0, 12).Select(i => $"w{i}").ToList();
            foreach (var id in ids)
            {
                var delay = TimeSpan.FromSeconds(ids.IndexOf(id) % 2 * 10);
                await shop.Flows.TryStartAsync(
                    KeyedShop.Flow,
                    new ReadOnlyMemory<byte>(Of($"t{id}")),
                    new() { Id = id, Delay = delay }
                );
                await shop.SendAsync(null, new(), Event(id, "1"));
            }

            await shop.Sim.DelayAsync(1_000);
            foreach (var (at, entry) in await shop.RecordsAsync("workflow/"))
            {
                await WriteAsync(
                    shop,
                    at,
                    entry.Key,
                    WorkflowJson.Write(WorkflowScan.Read(at, entry)! with { Key = null })
                );
            }

            await MoveWorkflowsAsync(shop, shop.Next(16));
            await shop.Sim.DelayAsync(20_000);
            await MoveWorkflowsAsync(shop, shop.Next(3));

            foreach (var id in ids)
            {
                Assert.Equal($"t{id}:1", await shop.FinishAsync(id));
                Assert.Equal("1,yes", await shop.ReadAsync($"n_t{id}", $"done_t{id}"));
            }

            await shop.Sim.DelayAsync(130_000);
            Assert.Empty(await shop.RecordsAsync("workflow"));
        });

    [Fact]
    public void Earlier_calls_and_replies_follow_their_workflow_and_page_tokens_expire() =>
        Run(async shop =>
        {
            shop.UseOnePartition();
            await shop.Flows.TryStartAsync(
                KeyedShop.Flow,
                new ReadOnlyMemory<byte>(Of("a")),
                new() { Id = "w" }
            );
            await shop.Sim.DelayAsync(500);
            var page = await shop.Flows.ListAsync(new() { Limit = 1 });
            var to = shop.Next(64);
            var call = Plain with
            {
                Key = new ReplyAddress(FunctionAddress.Parse(KeyedShop.Flow), 0, "w", 1).Encode(),
            };
            var reply = Plain with
            {
                Key = new WorkflowInput(WorkflowInputKind.Result, 1).Encode(),
                OrderingKey = "w"u8.ToArray(),
            };
            var home = to.PartitionOfValue("a");

            Assert.Equal((home, "a"), await PlaceAsync(shop, to, 0, "add", call));
            Assert.Equal((home, null), await PlaceAsync(shop, to, 0, "flow", reply));
            await MoveWorkflowsAsync(shop, to);
            Assert.Equal((home, null), await PlaceAsync(shop, to, 0, "flow", reply));
            Assert.Equal((home, null), await PlaceAsync(shop, to, home, "flow", reply));
            await Assert.ThrowsAsync<ArgumentException>(async () =>
                await shop.Flows.ListAsync(new() { After = page.Next })
            );
        });

    private static async Task<(int, string?)> PlaceAsync(
        KeyedShop shop,
        KeyPartitioner to,
        int at,
        string function,
        EventRecord record
    )
    {
        var place = await EventPlacement.OfAsync(
            shop.App,
            to,
            shop.Node.Engine,
            new("shop", at),
            function,
            record
        );
        return (place.Partition, place.Record.PartitionKey);
    }

    /// <summary>Moves the records of waiting workflows, and leaves their messages where they are.</summary>
    private static async Task MoveWorkflowsAsync(KeyedShop shop, KeyPartitioner to)
    {
        var before = await shop.RecordsAsync("workflow");
        var after = new List<(int Partition, KvEntry Entry)>();
        foreach (var (at, entry) in before)
        {
            after.AddRange(
                WorkflowPlacement.OfPointer(to, entry.Key.Span) is { } number
                    ? [(number, entry)]
                    : await WorkflowPlacement.OfWorkflowAsync(
                        shop.App,
                        to,
                        shop.Node.Engine,
                        at,
                        new KvKey(WorkflowPlacement.StatusKeyOf(entry.Key.Span)!)
                    )
            );
        }

        foreach (var (at, entry) in before)
        {
            await WriteAsync(shop, at, entry.Key, null);
        }

        foreach (var (number, entry) in after)
        {
            await WriteAsync(shop, new("shop", number), entry.Key, entry.Value.ToArray());
        }

        shop.App.Partitions = to;
    }

    private static async Task WriteAsync(KeyedShop shop, PartitionId at, KvKey key, byte[]? value)
    {
        var commit = new Commit();
        if (value is null)
        {
            commit.Delete(key.Span, KeyArea.System);
        }
        else
        {
            commit.Put(key.Span, value, KeyArea.System);
        }

        Assert.True((await shop.Node.Engine.CommitAsync(at, commit, default)).IsCommitted);
    }
}
