using Waverless.SampleProcesses;

namespace Waverless.Samples;

/// <summary>
/// Tests the NativeAot sample, which .ci/deep publishes to the path in WAVERLESS_AOT_PROGRAM. The
/// tests are skipped if the variable is not set.
/// </summary>
[ExpectsLog(LogId.EventFailed, LogId.DeadLetter)]
public sealed class NativeProgramTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public Task A_native_program_runs_functions_in_memory() => CheckAsync("store: memory");

    [Fact]
    public async Task A_native_program_keeps_its_data_in_rocksdb_over_a_restart()
    {
        await CheckAsync("store: rocksdb", "--data", _folder.Path);
        await CheckAsync("store: rocksdb", "--data", _folder.Path);
    }

    private static async Task CheckAsync(string store, params string[] arguments)
    {
        var program = Environment.GetEnvironmentVariable("WAVERLESS_AOT_PROGRAM");
        Assert.SkipWhen(
            string.IsNullOrEmpty(program),
            "Run .ci/deep, which publishes the program."
        );
        await using var child = ChildProcess.StartAt(program!, ["--check", .. arguments]);

        var exitCode = await child.WaitForExitAsync();

        Assert.True(exitCode == 0, child.Output);
        Assert.Contains("dynamic code: False", child.Output);
        Assert.Contains(store, child.Output);
        Assert.Contains("a delegate with JSON in and out", child.Output);
        Assert.Contains("a WebAssembly guest: hello world", child.Output);
        Assert.DoesNotContain("FAILED", child.Output);
    }
}
