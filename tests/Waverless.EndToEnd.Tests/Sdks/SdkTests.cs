using System.Diagnostics;
using System.Reflection;

namespace Waverless.EndToEnd.Sdks;

/// <summary>Runs the tests of the SDKs for other languages, if their tools are installed.</summary>
public sealed class SdkTests
{
    private static readonly TimeSpan _patience = TimeSpan.FromMinutes(16);

    private static string Root =>
        typeof(SdkTests)
            .Assembly.GetCustomAttributes<AssemblyMetadataAttribute>()
            .Single(attribute => attribute.Key == "RepositoryRoot")
            .Value!;

    [FullRunTheory]
    [InlineData("java", "javac")]
    [InlineData("node", "node")]
    [InlineData("python", "python3")]
    public async Task The_tests_of_an_sdk_pass(string sdk, string tool)
    {
        Assert.SkipUnless(IsInstalled(tool), $"{tool} is not installed");
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(
            TestContext.Current.CancellationToken
        );
        patience.CancelAfter(_patience);
        var start = new ProcessStartInfo("/bin/sh")
        {
            WorkingDirectory = Path.Combine(Root, "sdk", sdk),
            ArgumentList = { "-c", "exec ./test.sh 2>&1" },
            RedirectStandardOutput = true,
        };

        using var tests = Process.Start(start)!;
        var output = await tests.StandardOutput.ReadToEndAsync(patience.Token);
        await tests.WaitForExitAsync(patience.Token);

        Assert.True(tests.ExitCode == 0, output);
    }

    private static bool IsInstalled(string tool) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Any(folder => File.Exists(Path.Combine(folder, tool)));
}
