using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Acknowledged commits exist after a restart.</summary>
internal sealed class ReopenContract : StorageContract
{
    [Case]
    public async Task Keys_events_and_the_outbox_survive_a_restart()
    {
        var other = new PartitionId("bank", 9);
        await PutAsync("k", "v");
        await PutAsync("k", "w", other);
        await CommittedAsync(c =>
        {
            AddReady(c, "f", "one");
            AddReady(c, "f", "away", target: other);
        });
        await ReopenAsync();
        Assert.Equal(("v", 1u), await ReadAsync("k"));
        Assert.Equal("w", await GetAsync("k", other));
        Assert.Equal(["one"], (await EventsAsync("f", EventState.Ready)).Select(e => e.Payload));
        Assert.Single(await EventsOfOutboxAsync());
        Assert.Equal([other, P], Engine.Partitions.OrderBy(p => p.App));
    }

    [Case]
    public async Task Revisions_continue_in_the_same_incarnation_after_a_restart()
    {
        await PutAsync("k", "1");
        var last = await CommitAsync(c => c.Put("k"u8, "2"u8));
        for (var i = 3; i < 6; i++)
        {
            await ReopenAsync();
            var next = await CommitAsync(c => c.Put("k"u8, "next"u8));
            Assert.Equal(last.Revision with { Number = (ulong)i }, next.Revision);
        }
    }

    [Case]
    public async Task Conditions_hold_across_a_restart()
    {
        var number = await PutAsync("k", "1");
        await ReopenAsync();
        var result = await CommitAsync(c =>
        {
            c.RequireRevision("k"u8, number);
            c.RequireRangeUnchanged("a"u8, "z"u8, number);
            c.RequireAbsent("other"u8);
        });
        Assert.True(result.IsCommitted);
    }

    [Case]
    public async Task A_new_engine_has_no_partitions_keys_or_events()
    {
        Assert.Empty(Engine.Partitions);
        await ReopenAsync();
        Assert.Empty(Engine.Partitions);
        Assert.Null(await GetAsync("k"));
        Assert.Empty(await ScanAsync(KvRange.Prefix(string.Empty)));
        Assert.Empty(await EventsAsync("f", EventState.Ready));
    }

    [Case]
    public async Task Reading_does_not_create_a_partition()
    {
        Assert.Null(await GetAsync("k"));
        Assert.Empty(await ScanAsync(KvRange.Prefix(string.Empty)));
        Assert.Empty(Engine.Partitions);
    }

    [Case]
    public async Task The_maximum_number_of_partitions_keep_separate_values_after_a_restart()
    {
        for (var i = 0; i < PartitionId.CountMax; i++)
        {
            await PutAsync("k", $"{i}", new PartitionId("shop", i));
        }

        await ReopenAsync();
        Assert.Equal(PartitionId.CountMax, Engine.Partitions.Count);
        for (var i = 0; i < PartitionId.CountMax; i++)
        {
            Assert.Equal($"{i}", await GetAsync("k", new PartitionId("shop", i)));
        }
    }

    private ValueTask<IReadOnlyList<StoredEvent>> EventsOfOutboxAsync() =>
        Engine.ReadEventsAsync(P, new EventQuery(string.Empty, EventState.Outbox), default, 10, Ct);
}
