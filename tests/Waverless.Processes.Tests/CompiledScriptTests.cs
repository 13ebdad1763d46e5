using System.Diagnostics;
using Waverless.Processes.Support;

namespace Waverless.Processes;

/// <summary>Compiled files of Python and Node.js are reused after a restart of the node.</summary>
public sealed class CompiledScriptTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("waverless-kept-").FullName;

    public void Dispose() => Directory.Delete(_data, recursive: true);

    [Fact]
    public async Task Python_reuses_cached_bytecode_after_a_restart()
    {
        ProcessPackage.RequireProgram("python3");
        await RunAsync("python_words", () => { });
        var kept = Times(Kept("*.pyc"));
        Assert.NotEmpty(kept);
        await RunAsync(
            "python_words",
            () =>
            {
                Assert.Empty(Kept("*.pyc"));
                var used = Directory.GetFiles(_data, "*.pyc", SearchOption.AllDirectories);
                Assert.Equal(kept, Times(used));
            }
        );
    }

    [Fact]
    public async Task NodeJs_keeps_a_compile_cache_if_supported()
    {
        ProcessPackage.RequireProgram("node");
        Assert.SkipUnless(await HasCompileCacheAsync(), "This Node.js has no compile cache.");
        await RunAsync("node_words", () => { });
        Assert.NotEmpty(Kept("*"));
    }

    private static async Task<bool> HasCompileCacheAsync()
    {
        const string Question = "process.exit(require('module').enableCompileCache ? 0 : 1)";
        using var node = Process.Start("node", ["-e", Question]);
        await node.WaitForExitAsync(TestContext.Current.CancellationToken);
        return node.ExitCode == 0;
    }

    /// <summary>Starts a node, calls the app once and stops the node.</summary>
    private async Task RunAsync(string sample, Action check)
    {
        await using var node = await ProcessNode.StartAsync(
            ProcessPackage.OfSample(sample),
            options => options.StopTimeout = TimeSpan.FromMinutes(5),
            _data
        );
        await node.TextAsync("hello", "you");
        check();
    }

    /// <summary>Returns the files that are kept for the next start of the node.</summary>
    private string[] Kept(string pattern) =>
        [
            .. Directory
                .EnumerateDirectories(_data, "compiled", SearchOption.AllDirectories)
                .SelectMany(folder =>
                    Directory.EnumerateFiles(folder, pattern, SearchOption.AllDirectories)
                ),
        ];

    private static List<(string, DateTime)> Times(IEnumerable<string> files) =>
        [.. files.Select(file => (Path.GetFileName(file), File.GetLastWriteTimeUtc(file))).Order()];
}
