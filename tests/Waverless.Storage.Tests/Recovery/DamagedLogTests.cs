using Microsoft.Extensions.Time.Testing;
using Waverless.Kv;

namespace Waverless.Storage.Recovery;

/// <summary>
/// A store whose write-ahead log lacks acknowledged commits is not opened, but can be repaired.
/// </summary>
public sealed class DamagedLogTests : IAsyncDisposable
{
    private readonly DamagedStore _store = new();

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [FullRunTheory]
    [InlineData("flipped")]
    [InlineData("truncated")]
    [InlineData("truncated to a whole record")]
    [InlineData("deleted")]
    public async Task A_damaged_log_fails_the_open_with_the_file_name_and_can_be_repaired(
        string how
    )
    {
        await _store.WriteAsync(1000, partitions: 2);
        var log = _store.Logs()[^1];
        var length = new FileInfo(log).Length;
        switch (how)
        {
            case "flipped":
                DamagedStore.Flip(log, length / 2);
                break;
            case "truncated":
                DamagedStore.Truncate(log, length / 2);
                break;
            case "truncated to a whole record":
                DamagedStore.Truncate(log, LastRecordOf(log));
                break;
            default:
                File.Delete(log);
                break;
        }

        for (var start = 0; start < 2; start++)
        {
            var error = await Assert.ThrowsAsync<StorageException>(_store.OpenAsync);
            Assert.Equal(StorageError.Corrupted, error.Error);
            Assert.Contains(
                how == "deleted" ? ".log" : Path.GetFileName(log),
                error.Message,
                StringComparison.Ordinal
            );
            Assert.Contains("waverless repair", error.Message, StringComparison.Ordinal);
        }

        var found = await StoreRepair.InspectAsync(_store.Folder, Ct);
        var later = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(1));
        var report = await StoreRepair.RepairAsync(_store.Folder, later, Ct);
        Assert.Equal(found!.Damage, report!.Damage);
        Assert.Equal(found.Partitions, report.Partitions);
        Assert.True(report.LostChanges > 0);
        if (how == "flipped")
        {
            Assert.InRange(report.LostCommits, 400, 600);
            Assert.All(report.Partitions, partition => Assert.Equal(500u, partition.LostUpTo));
        }

        if (how != "deleted")
        {
            Assert.True(File.Exists(Path.Combine(report.SavedTo!, Path.GetFileName(log))));
        }

        Assert.Null(await StoreRepair.InspectAsync(_store.Folder, Ct));
        await using var engine = await _store.OpenAsync();
        Assert.True(await _store.CountLostAsync(engine) > 0);
        Assert.Equal([], (await engine.VerifyAsync(Ct)).Defects);

        // This write fails if a revision is issued twice.
        await _store.PutAsync(engine, new("shop", 0), "after", "repair");
    }

    [Fact]
    public async Task Starting_a_new_incarnation_keeps_the_data_and_repeats_no_revision()
    {
        await _store.WriteAsync(20, partitions: 1);
        uint before;
        await using (var engine = await _store.OpenAsync())
        {
            before = engine.Incarnation;
            Assert.False(engine.TriggersPaused);
        }

        var later = new FakeTimeProvider(DateTimeOffset.UtcNow.AddHours(1));
        await StoreRepair.BeginAnewAsync(_store.Folder, later, Ct);
        await using var anew = await _store.OpenAsync();
        Assert.True(anew.Incarnation > before);
        Assert.True(anew.TriggersPaused);
        Assert.Equal(0, await _store.CountLostAsync(anew));

        // This write fails if a revision is issued twice.
        await _store.PutAsync(anew, new("shop", 0), "after", "renewal");
    }

    [Fact]
    public async Task A_store_with_a_torn_last_record_opens_without_data_loss()
    {
        await _store.WriteAsync(300);
        var log = _store.Logs()[^1];

        // Simulates a process that was killed during a write. The record was not acknowledged.
        await using (var stream = new FileStream(log, FileMode.Append))
        {
            stream.Write([1, 2, 3, 4, 200, 0, 1, 5, 5, 5]);
        }

        Assert.Null(await StoreRepair.InspectAsync(_store.Folder, Ct));
        Assert.Equal(0, await LostAfterOpenAsync());
    }

    [Fact]
    public async Task After_a_system_crash_only_unsynced_commits_may_be_missing()
    {
        await _store.WriteAsync(300);
        var log = _store.Logs()[^1];
        var mark = Path.Combine(_store.Folder, LogMark.FileName);
        var synced = LogMark.Read(mark).Last - 250;
        LogMark.Write(
            mark,
            Guid.NewGuid(),
            written: synced + 250,
            synced,
            isUnsynced: true,
            default,
            []
        );
        DamagedStore.Flip(log, new FileInfo(log).Length * 3 / 4);
        Assert.InRange(await LostAfterOpenAsync(), 1, 97);

        await _store.WriteAsync(300);
        log = _store.Logs()[^1];
        LogMark.Write(
            mark,
            Guid.NewGuid(),
            1,
            LogMark.Read(mark).Last,
            isUnsynced: false,
            default,
            []
        );
        DamagedStore.Flip(log, new FileInfo(log).Length * 3 / 4);
        await Assert.ThrowsAsync<StorageException>(_store.OpenAsync);
    }

    [Fact]
    public async Task A_store_of_an_earlier_version_opens_without_a_mark()
    {
        await _store.WriteAsync(300);
        File.Delete(Path.Combine(_store.Folder, LogMark.FileName));
        Assert.Null(await StoreRepair.InspectAsync(_store.Folder, Ct));
        Assert.Equal(0, await LostAfterOpenAsync());
        Assert.True(File.Exists(Path.Combine(_store.Folder, LogMark.FileName)));
    }

    [Fact]
    public async Task A_store_in_use_is_not_repaired()
    {
        await using var engine = await _store.OpenAsync();
        var error = await Assert.ThrowsAsync<StorageException>(() =>
            StoreRepair.RepairAsync(_store.Folder, TimeProvider.System, Ct)
        );
        Assert.Equal(StorageError.FolderInUse, error.Error);
        await _store.PutAsync(engine, new("shop", 0), "k", "v");
    }

    private async Task<int> LostAfterOpenAsync()
    {
        await using var engine = await _store.OpenAsync();
        return await _store.CountLostAsync(engine);
    }

    /// <summary>Returns the offset of the last record in a log.</summary>
    private static long LastRecordOf(string log)
    {
        var bytes = File.ReadAllBytes(log);
        var at = 0;
        while (true)
        {
            // Records of these tests fit into one block. A block may end with up to 6 zeros.
            var left = 32768 - at % 32768;
            at += left < 7 ? left : 0;
            var next = at + 7 + BitConverter.ToUInt16(bytes, at + 4);
            if (next >= bytes.Length)
            {
                return at;
            }

            at = next;
        }
    }
}
