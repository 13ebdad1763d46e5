using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Apps;
using Waverless.Processes.Packages;
using Waverless.Processes.Support;
using Waverless.Runtime;

namespace Waverless.Processes;

/// <summary>A version that could not be loaded leaves no files.</summary>
public sealed class FailedLoadTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("waverless-failed-").FullName;

    private string Apps => Path.Combine(_root, "apps");

    [Fact]
    public void A_failed_unpack_leaves_no_files()
    {
        // "data" cannot be both a file and a folder, so the second file fails in any order.
        var package = Package(new("data", "1"u8.ToArray()), new("data/more", "2"u8.ToArray()));
        Assert.ThrowsAny<SystemException>(() => new AppFolder(Apps).Acquire(package));
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(Apps, "tested")));
    }

    [FullRunFact]
    public async Task A_cancelled_load_leaves_no_unpacked_files()
    {
        using var runtime = new ProcessFunctionRuntime(
            new(),
            Apps,
            TimeProvider.System,
            NullLoggerFactory.Instance,
            () => false,
            new PlainMeters(),
            () => null
        );
        var shim = Directory.CreateDirectory(Path.Combine(_root, "shims")).FullName + "/python3";
        var asked = Path.Combine(_root, "asked");
        await File.WriteAllTextAsync(
            shim,
            $"#!/bin/sh\ntouch '{asked}'; sleep 1\n",
            TestContext.Current.CancellationToken
        );
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(shim, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        using var ending = new CancellationTokenSource();
        var version = new AppVersion(Package(), null);
        var loading = runtime.LoadAsync(version, ending.Token).AsTask();
        await Eventually.HoldsAsync(() => Task.FromResult(File.Exists(asked)));
        await ending.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => loading);
        Assert.Empty(Directory.EnumerateFileSystemEntries(Path.Combine(Apps, "tested")));
    }

    [Fact]
    public void Files_unpacked_before_a_crash_are_deleted_when_another_version_is_loaded()
    {
        new AppFolder(Apps).Acquire(Package());
        var starts = Directory.CreateDirectory(Path.Combine(Apps, "tested", "starts-1")).FullName;
        var next = new AppFolder(Apps);
        var first = next.Acquire(
            Package(new KeyValuePair<string, ReadOnlyMemory<byte>>("v2", default))
        );
        var second = next.Acquire(
            Package(new KeyValuePair<string, ReadOnlyMemory<byte>>("v3", default))
        );
        Assert.Equivalent(
            new[] { starts, first, second },
            Directory.EnumerateFileSystemEntries(Path.Combine(Apps, "tested")),
            strict: true
        );
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    private AppPackage Package(params KeyValuePair<string, ReadOnlyMemory<byte>>[] files) =>
        ProcessPackage.OfFiles(
            [new("app.py", new byte[1]), .. files],
            $"{ProcessPackage.Manifest("echo")}env:\n  PATH: '{_root}/shims:/usr/bin:/bin'\n"
        );
}
