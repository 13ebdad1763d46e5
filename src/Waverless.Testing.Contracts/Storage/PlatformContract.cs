using Waverless.Events;
using Waverless.Kv;

namespace Waverless.Testing.Contracts.Storage;

/// <summary>Behavior on which timers, blobs, erasure and continuation tokens depend.</summary>
internal sealed class PlatformContract : StorageContract
{
    [Case]
    public async Task Completions_are_announced_to_the_listener()
    {
        await CommittedAsync(c => AddReady(c, "f", "one"));
        var position = Assert.Single(await EventsAsync("f", EventState.Ready)).Position;
        await CommittedAsync(c =>
            c.Reschedule("f"u8, EventState.Ready, position, 5, Message("one"))
        );
        Assert.Equal([1ul, 2ul], Listener.All.Select(heard => heard.Revision.Number));
    }

    [Case]
    public async Task The_listener_receives_the_Commit_object_of_the_caller()
    {
        var commit = new Commit();
        AddReady(commit, "f", "one");
        await Engine.CommitAsync(P, commit, Ct);
        Assert.Same(commit, Listener.LastCommit);
    }

    [Case]
    public async Task A_commit_can_be_reused_after_the_call()
    {
        var commit = new Commit();
        foreach (var key in new[] { "a", "b" })
        {
            commit.Put(B(key), B(key));
            await Engine.CommitAsync(P, commit, Ct);
            commit.Clear();
        }

        await ReopenAsync();
        Assert.Equal(["a=a", "b=b"], await ScanAsync(KvRange.Prefix("")));
    }

    [Case]
    public async Task Limits_and_the_writer_do_not_count_as_conditions()
    {
        var result = await CommitAsync(c =>
        {
            c.Quota(100, 100);
            c.LimitDeferred(new(1, 1), isReserve: false);
            c.SetWriter(default, "shop/f"u8);
            c.RequirePresent("k"u8);
        });
        Assert.Equal(CommitResult.ConditionFailed(0), result);
    }

    [Case]
    public async Task System_records_can_be_scanned_and_have_longer_keys()
    {
        var key = new string('k', StorageRules.KeyBytesMax(Limits.Kv, KeyArea.System));
        await PutAsync("app", "v");
        await CommittedAsync(c => c.Put(B(key), "v"u8, KeyArea.System));
        var page = await Engine.ScanAsync(P, KvRange.Prefix(""), ReadOptions.System, Ct);
        Assert.Equal(key, Assert.Single(page.Entries).Key.ToString());
        Assert.Equal(["app=v"], await ScanAsync(KvRange.Prefix("")));
    }

    [Case]
    public async Task An_event_for_a_revision_is_stored_only_if_the_key_had_that_revision()
    {
        var number = await PutAsync("k", "v");
        await CommittedAsync(c =>
        {
            c.Delete("k"u8);
            foreach (var expected in new[] { number + 1, number })
            {
                c.AddEvent(
                    EventCondition.KeyHadRevision,
                    "k"u8,
                    null,
                    "f"u8,
                    EventState.Ready,
                    0,
                    128,
                    Message("m"),
                    expected
                );
            }
        });
        Assert.Equal(1, Assert.Single(await EventsAsync("f", EventState.Ready)).Position.Ordinal);
    }

    [Case]
    public async Task Expiry_of_revision_zero_removes_only_the_entry_in_the_list()
    {
        var deadline = Clock.NowMs + 10;
        await CommittedAsync(c => c.PutUntil("k"u8, "v"u8, deadline));
        await CommittedAsync(c => c.Expire("k"u8, 0, deadline, KeyArea.Data));
        Assert.Empty(await Engine.ReadExpiringAsync(P, 0, long.MaxValue, 10, Ct));
        Assert.Equal("v", await GetAsync("k"));
    }

    [Case]
    public async Task Store_time_follows_a_clock_that_was_set_back_by_more_than_ten_seconds()
    {
        await CommittedAsync(c => c.Stamp(default, Clock.NowMs + 60_000, 0));
        await CommittedAsync(c =>
        {
            c.Stamp(default, Clock.NowMs, 0);
            c.PutFor("k"u8, "v"u8, 10);
        });
        Assert.Equal("v", await GetAsync("k"));
        Clock.NowMs += 10;
        Assert.Null(await GetAsync("k"));
    }

    [Case]
    public async Task Blob_chunks_are_the_only_system_records_that_count_toward_the_quota()
    {
        Assert.True((await WriteAsync(B("lock"))).IsCommitted);
        Assert.Equal(
            CommitRejection.QuotaExceeded,
            (await WriteAsync([.. BlobKeys.ChunkPrefix, 1])).Rejection
        );

        ValueTask<CommitResult> WriteAsync(byte[] key) =>
            CommitAsync(c =>
            {
                c.Quota(50, 50);
                c.Put(key, new byte[100], KeyArea.System);
            });
    }

    [Case]
    public async Task Erased_values_do_not_appear_in_a_watch()
    {
        await PutAsync("k", "secret");
        await PutAsync("other", "kept");
        var until = await DeleteAsync("k");
        await CommittedAsync(c => c.EraseHistory("k"u8, 0, until));
        await ReopenAsync();
        var changes = await WatchAsync(default, 2);
        Assert.Null(changes[0].Value);
        Assert.Equal(B("kept"), changes[1].Value!.Value.ToArray());
    }

    [Case]
    public async Task The_token_secret_has_32_bytes_and_survives_a_restart()
    {
        var secret = Require<ITokenSecret>().TokenSecret.ToArray();
        Assert.Equal(32, secret.Length);
        Assert.Contains(secret, one => one != 0);
        await ReopenAsync();
        Assert.Equal(secret, Require<ITokenSecret>().TokenSecret.ToArray());
    }
}
