using Microsoft.Extensions.DependencyInjection;
using Waverless.AspNetCore.Hosts;
using Waverless.AspNetCore.Telemetry;

namespace Waverless.AspNetCore.Management;

/// <summary>
/// A node whose disk for the history is full continues, and reports the lost entries.
/// </summary>
public sealed class FullHistoryDiskTests
{
    private const string Api = "/_waverless/api/v1/";

    [Fact]
    [ExpectsLog(LogId.HistoryNotWritten)]
    public async Task A_full_history_disk_fails_no_calls_and_the_loss_is_counted_and_logged_once()
    {
        using var disk = TmpfsMount.OrSkip(mebibytes: 1);
        var full = new byte[new DriveInfo(disk.Folder).AvailableFreeSpace];
        await File.WriteAllBytesAsync(
            Path.Combine(disk.Folder, "ballast"),
            full,
            TestContext.Current.CancellationToken
        );
        var data = Directory.CreateTempSubdirectory("waverless-full-").FullName;
        Directory.CreateSymbolicLink(Path.Combine(data, "history"), disk.Folder);
        await using (
            var node = await WebNode.StartAsync(w =>
                w.AddFunction("app/hello", () => "hello", f => f.Get())
                    .Configure(options => options.DataFolder = data)
            )
        )
        {
            for (var i = 0; i < 100; i++)
            {
                Assert.Equal("hello", await node.Client.GetStringAsync("/app/hello"));
            }

            using var list = await node.Client.GetAsync(Api + "invocations");
            Assert.Equal(0, (await list.JsonAsync()).GetProperty("invocations").GetArrayLength());
            var lost = await Scrape.UntilAsync(node.Client, scrape => LostOf(scrape) >= 10);
            Assert.InRange(LostOf(lost) ?? 0, 10, 100);
            using var log = await node.Client.GetAsync(
                Api + "logs?text=written%20to%20the%20history"
            );
            Assert.Equal(1, (await log.JsonAsync()).GetProperty("lines").GetArrayLength());
        }

        Directory.Delete(data, recursive: true);
    }

    private static double? LostOf(Scrape scrape) =>
        scrape.Sum("waverless_history_dropped_total", ("reason", "store_failed"));
}
