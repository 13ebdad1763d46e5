using System.Text.Json;

namespace Waverless.Packages;

/// <summary>The script .ci/report, which decides whether the tests of CI have passed.</summary>
public sealed class CiReportTests : IDisposable
{
    private readonly string _folder = Directory
        .CreateTempSubdirectory("waverless-report-")
        .FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [FullRunTheory]
    [InlineData("passed", "", false, "2 passed, 0 failed")]
    [InlineData("skipped", DeepRun.Only, false, "1 passed, 0 failed")]
    [InlineData("skipped", FullRun.Only, false, "1 passed, 1 failed")]
    [InlineData("skipped", "Chromium is not installed.", false, "1 passed, 1 failed")]
    [InlineData(
        "failed",
        "the connection was lost: no data has arrived",
        true,
        "1 passed, 1 failed"
    )]
    [InlineData("passed", "", true, "2 passed, 1 failed")]
    public async Task A_failed_test_a_failed_module_and_an_unlisted_skip_fail_the_run(
        string status,
        string message,
        bool hasModuleFailed,
        string summary
    )
    {
        Requires.Linux("the programs of CI");
        object[] tests =
        [
            new
            {
                name = "First",
                status = "passed",
                duration = 5,
            },
            new
            {
                name = "Second",
                status,
                message,
                duration = 1500,
            },
        ];
        Write("Shop.json", JsonSerializer.Serialize(new { results = new { tests } }));
        Write("Shop.log", message);
        Write("times", "Shop 9.0 3.0 1.0\n");
        Write("failed", hasModuleFailed ? "Shop\n" : "");
        string[] command = [Path.Combine(Feed.Repository, ".ci/report"), _folder];

        var output = summary.EndsWith(" 0 failed", StringComparison.Ordinal)
            ? await new Commands().RunAsync(_folder, command)
            : await new Commands().ExpectFailureAsync(_folder, command);

        Assert.Matches(@"(?s) 9 +4  Shop\n.* 1\.5 +Second\n.*First", output);
        Assert.EndsWith($"\n{summary}", output.TrimEnd(), StringComparison.Ordinal);
    }

    private void Write(string name, string text) =>
        File.WriteAllText(Path.Combine(_folder, name), text);
}
