using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Waverless.History;
using Waverless.Kv;

namespace Waverless.Storage.History;

/// <summary>
/// With a full disk, new entries of the history are lost, and nothing else is affected.
/// </summary>
public sealed class HistoryDiskFullTests
{
    private static readonly HistoryStoreOptions Large = new(64L << 20, TimeSpan.FromDays(7));

    private readonly Warnings _log = new();

    [Fact]
    public async Task A_full_disk_is_logged_once_is_not_filled_further_and_appends_resume_later()
    {
        using var disk = TmpfsMount.OrSkip(mebibytes: 2);
        var folder = Path.Combine(disk.Folder, "history");
        var ballast = Path.Combine(disk.Folder, "ballast");
        using var store = new FileHistoryStore(folder, Large, new FakeTimeProvider(), _log);
        store.Open();
        Assert.True(store.Append([Record(1)]));
        var ct = TestContext.Current.CancellationToken;
        await File.WriteAllBytesAsync(ballast, new byte[1 << 20], ct);

        // Larger than the free space, although the start of a file would fit.
        var tooMuch = Enumerable.Range(0, 300).Select(_ => Record(9, inputBytes: 4_096)).ToList();
        for (var i = 0; i < 100; i++)
        {
            Assert.False(store.Append(tooMuch));
        }

        Assert.Equal(1, _log.Count);
        Assert.InRange(Directory.GetFiles(folder).Length, 1, 2);
        Assert.InRange(new DriveInfo(disk.Folder).AvailableFreeSpace, 512 << 10, long.MaxValue);

        File.Delete(ballast);
        Assert.True(store.Append([Record(2)]));
        var kept = new AllNumbers();
        store.Read(kept);
        Assert.Equal([2, 1], kept.Numbers.Where(number => number != 9));

        // After a successful write, the next failure is logged again.
        await File.WriteAllBytesAsync(ballast, new byte[1 << 20], ct);
        Assert.False(store.Append(tooMuch));
        Assert.Equal(2, _log.Count);
    }

    [Fact]
    public void A_deleted_history_folder_is_recreated()
    {
        var folder = Directory.CreateTempSubdirectory("waverless-history-").FullName;
        var time = new FakeTimeProvider();
        using var store = new FileHistoryStore(folder, Large, time, _log);
        store.Open();
        Assert.True(store.Append([Record(1)]));
        Directory.Delete(folder, recursive: true);

        // After a day, the store starts a new file.
        time.Advance(TimeSpan.FromDays(1));
        Assert.True(store.Append([Record(2)]));

        var kept = new AllNumbers();
        store.Read(kept);
        Assert.Equal([2], kept.Numbers);
        Directory.Delete(folder, recursive: true);
    }

    private static byte[] Record(ulong number, int inputBytes = 0) =>
        HistoryCodec.Encode(
            new HistoryEntry
            {
                Id = new HistoryId(1, 1, number),
                Function = new("app", "f"),
                Input = HistoryPayload.Of(new(new byte[inputBytes]), null),
            }
        );

    private sealed class Warnings : TextLog
    {
        public int Count { get; private set; }

        protected override void Hear(LogLevel level, int id, string text, Exception? exception) =>
            Count += level == LogLevel.Warning ? 1 : 0;
    }
}
