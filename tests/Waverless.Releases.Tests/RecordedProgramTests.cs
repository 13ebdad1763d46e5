using System.IO.Compression;
using System.Runtime.Loader;
using Waverless.Released;

namespace Waverless.Releases;

/// <summary>
/// Runs a program that was compiled with a release on today's assemblies, with the data that the release
/// wrote. <c>.ci/released --record RELEASE</c> records the program, the data and the release's own results.
/// </summary>
[ExpectsLog(LogId.FunctionThrew, LogId.TrapMet)]
public sealed class RecordedProgramTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("wv-release-").FullName;

    public static TheoryData<string> All => [.. Release.All.Select(release => release.Name)];

    public static TheoryData<string> WithPostgres =>
        [.. Release.All.Where(release => release.IsNumbered).Select(release => release.Name)];

    [FullRunTheory]
    [MemberData(nameof(All))]
    public void A_released_program_has_its_recorded_results_on_its_data_folder(string release)
    {
        ZipFile.ExtractToDirectory(Recorded($"{release}.zip"), _folder);
        if (release == "6924a7f")
        {
            // This release did not write the file LASTWRITE yet.
            NodeLog.Expect(LogId.LastWriteMissing);
        }

        Assert.Equal(File.ReadAllLines(Recorded($"{release}.txt")), Run(release, "data"));
    }

    [FullRunTheory]
    [MemberData(nameof(WithPostgres))]
    [ExpectsLog(LogId.DatabaseRestored)]
    public void A_released_program_has_its_recorded_results_on_its_database(string release)
    {
        Assert.SkipWhen(
            PostgresServer.MissingReason is not null,
            PostgresServer.MissingReason ?? ""
        );
        ZipFile.ExtractToDirectory(Recorded($"{release}.zip"), _folder);
        using var server = PostgresServer.Start("fsync=off");

        // The server's user cannot read the folder of the test.
        var dump = Path.Combine(server.Folder, "database.sql");
        File.Copy(Path.Combine(_folder, "database.sql"), dump);
        server.Restore(dump, "postgres");

        Assert.Equal(
            File.ReadAllLines(Recorded($"{release}.txt")),
            Run(release, "empty", $"Database={server.ConnectionString}")
        );
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string Recorded(string file) =>
        Path.Combine(AppContext.BaseDirectory, "Recorded", file);

    // In one process, today's code is compiled only once, and the logs of the hosts are checked.
    private string[] Run(string release, string data, params string[] settings)
    {
        var folder = Path.Combine(_folder, data);
        string[] arguments =
        [
            "read",
            folder,
            "Logging:Console:LogLevel:Default=None",
            .. Release.All.Single(one => one.Name == release).Settings,
            .. settings,
        ];
        using var program = File.OpenRead(Path.Combine(_folder, "RecordedProgram.dll"));
        new AssemblyLoadContext(release)
            .LoadFromStream(program)
            .EntryPoint!.Invoke(null, [arguments]);
        return File.ReadAllLines(Path.Combine(folder, "results.txt"));
    }
}
