using System.Diagnostics;
using MySqlConnector;

namespace Waverless.EntityFrameworkCore.Support;

/// <summary>A MariaDB server in a temporary folder, which has only a local socket.</summary>
internal sealed class MariaDbServer : IDisposable
{
    private const string Program = "/usr/sbin/mariadbd";

    private readonly string _data = Directory.CreateTempSubdirectory("wv-maria-").FullName;
    private Process? _process;

    public static bool IsInstalled => File.Exists(Program);

    public string ConnectionString => $"Server={_data}/s;User=root";

    public async Task StartAsync()
    {
        File.Delete($"{_data}/s");
        _process?.Dispose();
        _process = Process.Start(
            Program,
            [
                "--no-defaults",
                $"--user={Environment.UserName}",
                $"--datadir={_data}",
                $"--socket={_data}/s",
                $"--log-error={_data}/log.txt",
                "--table-open-cache=100",
                "--skip-networking",
                "--skip-grant-tables",
                "--max-connections=1000",
                "--innodb-flush-log-at-trx-commit=2",
                "--innodb-log-file-size=16M",
            ]
        );
        await Eventually.HoldsAsync(
            () => File.Exists($"{_data}/s"),
            () => File.ReadAllText($"{_data}/log.txt")
        );
        await using var first = new MySqlConnection($"{ConnectionString};Pooling=false");
        await first.OpenAsync();
    }

    public async Task RestartAsync(bool isKilled)
    {
        using var kill = Process.Start(
            "/bin/sh",
            ["-c", $"kill -s {(isKilled ? "KILL" : "TERM")} {_process!.Id}"]
        );
        await _process.WaitForExitAsync();
        await StartAsync();
    }

    public void Dispose()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        Directory.Delete(_data, recursive: true);
    }
}
