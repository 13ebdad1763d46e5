using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>
/// The JVM stores the classes of a jar in an archive for later starts. It does so at a low priority,
/// and gets almost no processor time beside other tests.
/// </summary>
[Alone]
public sealed class ClassArchiveTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("waverless-kept-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [FullRunFact]
    public async Task An_archive_is_created_during_the_first_run_and_mapped_by_later_processes()
    {
        ProcessPackage.RequireProgram("java");
        await using (var node = await StartAsync())
        {
            var process = await node.TextAsync("hello", "first");
            Assert.Equal("hello first", process);
            await Eventually.HoldsAsync(() => Task.FromResult(IsSealed()));
            Assert.DoesNotContain(MappedFiles.All(), IsArchive);
            Assert.DoesNotContain(node.Logs.GetSnapshot(), log => log.Id.Id == 6004);
        }

        // After a restart, the node uses the archive for its first process.
        await using (var node = await StartAsync())
        {
            Assert.Equal("hello second", await node.TextAsync("hello", "second"));
            Assert.Contains(MappedFiles.All(), IsArchive);
        }
    }

    [FullRunFact]
    public async Task An_archive_is_created_even_if_the_first_process_exits_early()
    {
        ProcessPackage.RequireProgram("java");
        var idle = TimeSpan.FromMilliseconds(200);
        await using var node = await StartAsync(options => options.IdleTimeout = idle);
        await node.TextAsync("hello", "first");
        await Eventually.HoldsAsync(() => Task.FromResult(IsSealed()));
        await Eventually.HoldsAsync(async () =>
        {
            // Waits until the process without an archive has ended.
            await Task.Delay(idle * 3, TestContext.Current.CancellationToken);
            return await node.TextAsync("hello", "again") == "hello again"
                && MappedFiles.All().Any(IsArchive);
        });
    }

    private Task<ProcessNode> StartAsync(Action<ProcessOptions>? configure = null) =>
        ProcessNode.StartAsync(
            ProcessPackage.OfJar(),
            options =>
            {
                options.Checkpoints = false;
                configure?.Invoke(options);
            },
            _data
        );

    private bool IsSealed() =>
        Directory
            .EnumerateFiles(_data, "waverless-seal", SearchOption.AllDirectories)
            .Any(file => File.Exists(Path.Combine(Path.GetDirectoryName(file)!, "app.jsa")));

    private bool IsArchive(string map) =>
        map.EndsWith("/app.jsa", StringComparison.Ordinal)
        && map.Contains(_data, StringComparison.Ordinal);
}
