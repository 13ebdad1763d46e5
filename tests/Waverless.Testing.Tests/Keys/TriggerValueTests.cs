using System.Collections.Concurrent;
using CsCheck;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Apps;
using Waverless.Entities;
using Waverless.Events;
using Waverless.Flow;
using Waverless.Kv;
using Waverless.Runtime;

namespace Waverless.Testing.Keys;

[Entity("parcel_{Id}")]
public sealed partial record TrackedParcel(int Id, int State, bool IsLabelled = false);

/// <summary>A trigger gets the entity of its event, and cannot undo a later change with it.</summary>
public sealed class TriggerValueTests
{
    private static readonly EntityKey<TrackedParcel> Key = TrackedParcel.KeyOf(1);

    [Fact]
    public async Task A_trigger_sees_each_write_and_deletion_of_a_backlog()
    {
        var seen = new ConcurrentQueue<int>();
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "shop/watch",
                (TrackedParcel? parcel) => seen.Enqueue(parcel?.State ?? 0),
                f => f.OnSet("parcel_{}").OnDelete("parcel_{}")
            )
        );

        await Gen.Int[0, 3]
            .Array[1, 8]
            .Seeded()
            .SampleAsync(
                async states =>
                {
                    int[] all = [9, .. states];
                    seen.Clear();

                    await WriteBacklogAsync(host, all);

                    Assert.Equal(all.Where((state, at) => state != 0 || all[at - 1] != 0), seen);
                },
                iter: 25,
                threads: 1
            );
    }

    [Theory]
    [InlineData("save", true)]
    [InlineData("save", false)]
    [InlineData("service", true)]
    [InlineData("many", true)]
    [InlineData("json", true)]
    [InlineData("save after a read", true)]
    [InlineData("save after an update", false)]
    [ExpectsLog(Faults.Functions)]
    public async Task The_entity_of_an_event_replaces_no_later_write_or_deletion(
        string how,
        bool isAtomic
    )
    {
        await using var host = await StartAsync(how, isAtomic);

        await Assert.ThrowsAsync<FailedEventsException>(() => WriteBacklogAsync(host, [1, 2]));
        Assert.Equal(2, (await host.Store("shop").GetAsync(Key))!.State);
        var letter = Assert.Single(
            (await host.DeadLetters.ListAsync(new() { App = "shop" })).Letters
        );
        Assert.Contains("since the event", letter.Record.LastError?.ToString());

        await host.Store("shop").DeleteAsync(Key);
        await Record.ExceptionAsync(() => WriteBacklogAsync(host, [1, 0]));
        Assert.Null(await host.Store("shop").GetAsync(Key));
    }

    [Theory]
    [InlineData("save", 1, 1, true)]
    [InlineData("save twice", 1, 1, true)]
    [InlineData("json", 1, 1, true)]
    [InlineData("update", 2, 2, true)]
    [InlineData("save the current entity", 2, 2, true)]
    [InlineData("try", 2, 2, false)]
    [InlineData("save a new state after a read", 2, 7, true)]
    [InlineData("save a new state after an update", 2, 7, true)]
    [InlineData("try a new state twice", 2, 2, false)]
    [InlineData("delete", 2, null, null)]
    [InlineData("delete the key", 2, null, null)]
    [InlineData("delete", 1, null, null)]
    [InlineData("delete after a read", 2, null, null)]
    public async Task A_change_that_undoes_no_later_write_succeeds(
        string how,
        int writes,
        int? state,
        bool? isLabelled
    )
    {
        foreach (var isAtomic in (bool[])[true, false])
        {
            await using var host = await StartAsync(how, isAtomic);

            await WriteBacklogAsync(host, [.. Enumerable.Range(1, writes)]);

            var stored = await host.Store("shop").GetAsync(Key);
            Assert.Equal((state, isLabelled), (stored?.State, stored?.IsLabelled));
        }
    }

    [Theory]
    [InlineData("delete", 2)]
    [InlineData("delete the key", 2)]
    [InlineData("delete after a read", null)]
    public async Task A_trigger_for_each_write_leaves_an_unread_entity_for_its_own_event(
        string how,
        int? state
    )
    {
        await using var host = await WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "shop/label",
                (TrackedParcel parcel, FunctionContext context, IKvStore store) =>
                    parcel.State == 1
                        ? LabelAsync(how, parcel, context, store)
                        : Task.CompletedTask,
                f => f.OnSet("parcel_{}").Writes<TrackedParcel>()
            )
        );

        await WriteBacklogAsync(host, [1, 2]);

        Assert.Equal(state, (await host.Store("shop").GetAsync(Key))?.State);
    }

    [Fact]
    [ExpectsLog(Faults.Functions)]
    public async Task The_value_of_an_entity_parameter_is_hidden_from_earlier_releases_and_is_erased()
    {
        await using var host = await StartAsync("save", isAtomic: true);
        await Assert.ThrowsAsync<FailedEventsException>(() => WriteBacklogAsync(host, [1, 2]));
        var before = Assert.Single(
            (await host.DeadLetters.ListAsync(new() { App = "shop" })).Letters
        );

        await host.Store("shop").EraseAsync(Key).EnsureCommittedAsync();

        var after = Assert.Single(
            (await host.DeadLetters.ListAsync(new() { App = "shop" })).Letters
        );
        Assert.False(before.Record.Flags.HasFlag(EventFlags.HasValue));
        Assert.False(before.Record.Payload.IsEmpty);
        Assert.True(after.Record.Payload.IsEmpty);
    }

    private static Task<WaverlessTestHost> StartAsync(string how, bool isAtomic) =>
        WaverlessTestHost.StartAsync(w =>
            w.AddFunction(
                "shop/label",
                (TrackedParcel parcel, FunctionContext context, IKvStore store) =>
                    LabelAsync(how, parcel with { IsLabelled = true }, context, store),
                f =>
                    f.OnNew("parcel_{}")
                        .Writes<TrackedParcel>()
                        .Commit(isAtomic ? CommitMode.Atomic : CommitMode.Immediate)
            )
        );

    /// <summary>Writes states while the triggers wait. The state 0 deletes the entity.</summary>
    private static async Task WriteBacklogAsync(WaverlessTestHost host, int[] states)
    {
        var store = host.Store("shop");
        await host.Flow.PauseAsync(FlowTarget.ForApp("shop"));
        foreach (var state in states)
        {
            await (
                state == 0 ? store.DeleteAsync(Key) : store.SaveAsync(new TrackedParcel(1, state))
            );
        }

        await host.Flow.ResumeAsync(FlowTarget.ForApp("shop"));
        await host.RunUntilIdleAsync();
    }

    private static async Task LabelAsync(
        string how,
        TrackedParcel parcel,
        FunctionContext context,
        IKvStore store
    )
    {
        if (how.EndsWith("after a read", StringComparison.Ordinal))
        {
            await context.GetAsync(Key);
        }

        if (how.EndsWith("update", StringComparison.Ordinal))
        {
            await context.UpdateAsync(Key, current => current with { IsLabelled = true });
        }

        switch (how)
        {
            case "update":
                break;
            case "service":
                await store.SaveAsync(parcel);
                break;
            case "many":
                await store.SaveManyAsync([parcel]);
                break;
            case "json":
                await context.SetJsonAsync("parcel_1", parcel);
                break;
            case "try":
                Assert.False((await context.TrySaveAsync(parcel)).IsCommitted);
                break;
            case "save twice":
                await context.SaveAsync(parcel with { State = 7 });
                await context.SaveAsync(parcel);
                break;
            case "save the current entity":
                await context.SaveAsync((await context.GetAsync(Key))! with { IsLabelled = true });
                break;
            case "save a new state after a read" or "save a new state after an update":
                await context.SaveAsync(parcel with { State = 7 });
                break;
            case "try a new state twice":
                Assert.False((await context.TrySaveAsync(parcel with { State = 7 })).IsCommitted);
                Assert.False((await context.TrySaveAsync(parcel with { State = 7 })).IsCommitted);
                break;
            case "delete the key":
                await context.DeleteAsync(Key.Key);
                break;
            case "delete" or "delete after a read":
                await context.DeleteAsync(Key);
                break;
            default:
                await context.SaveAsync(parcel);
                break;
        }
    }
}
