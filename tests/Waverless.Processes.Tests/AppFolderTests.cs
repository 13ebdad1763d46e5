using System.Diagnostics;
using Waverless.Processes.Packages;
using Waverless.Processes.Support;

namespace Waverless.Processes;

public sealed class AppFolderTests
{
    [Fact]
    public async Task A_version_is_complete_again_after_its_deletion_was_interrupted()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Needs a file name that is not UTF-8.");
        var root = Directory.CreateTempSubdirectory("waverless-folders-").FullName;
        try
        {
            var package = ProcessPackage.OfFiles(
                [new("app.py", "code"u8.ToArray())],
                ProcessPackage.Manifest("echo")
            );
            var folders = new AppFolder(root);
            var folder = folders.Acquire(package);

            // .NET cannot delete this file. The deletion stops halfway, as it does in a crash.
            await RunAsync("touch \"$0/$(printf '\\377')\"", folder);
            folders.Release(folder);

            var again = new AppFolder(root).Acquire(package);
            Assert.Equal("code"u8.ToArray(), File.ReadAllBytes(Path.Combine(again, "app.py")));
        }
        finally
        {
            await RunAsync("rm -r \"$0\"", root);
        }
    }

    private static async Task RunAsync(string script, string folder)
    {
        using var shell = Process.Start("sh", ["-c", script, folder]);
        await shell.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, shell.ExitCode);
    }
}
