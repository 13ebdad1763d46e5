using Microsoft.Extensions.Logging;
using Waverless.Hosting.Support;
using Waverless.Kv;

namespace Waverless.Hosting;

public sealed class OverlappingStartTests
{
    [FullRunTheory]
    [InlineData(null)]
    [InlineData("00:10:00")]
    public async Task A_host_starts_when_the_folder_is_released(string? timeout)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The test renames a folder with open files.");
        using var folder = new TempFolder();
        await using var old = await TestNode.StartAsync(
            _ => { },
            TestNode.Settings(("DataFolder", folder["old"]))
        );
        Assert.True((await old.Store("a").SetTextAsync("k", "v")).IsCommitted);

        // Under its new name, the store looks like that of another process.
        Directory.CreateDirectory(folder["new"]);
        Directory.Move(folder["old/store"], folder["new/store"]);
        var data = ("DataFolder", folder["new"]);
        var failure = await Assert.ThrowsAsync<StorageException>(() =>
            TestNode.StartAsync(
                _ => { },
                TestNode.Settings(data, ("DataFolderLockTimeout", "00:00:00"))
            )
        );
        Assert.Contains(
            "Waverless:DataFolderLockTimeout",
            failure.Message,
            StringComparison.Ordinal
        );

        using var log = new WaitLog();
        var starting = TestNode.StartAsync(
            _ => { },
            builder =>
            {
                TestNode.Settings(data, ("DataFolderLockTimeout", timeout))(builder);
                builder.Logging.AddProvider(log);
            }
        );
        await Task.WhenAny(log.Waiting.Task, starting);
        Assert.Single(Directory.GetFileSystemEntries(folder["new"]));
        await old.Host.StopAsync();
        await using var next = await starting;
        Assert.Equal("v", await next.Store("a").GetTextAsync("k"));
    }

    private sealed class WaitLog : TextLog
    {
        public TaskCompletionSource Waiting { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override void Hear(LogLevel level, int id, string text, Exception? exception)
        {
            if (text.Contains("Waiting up to", StringComparison.Ordinal))
            {
                Waiting.TrySetResult();
            }
        }
    }
}
