using System.Diagnostics;
using System.Net;
using OrdersInSql.Api;
using OrdersInSql.Domain;
using Samples;

namespace OrdersInSql;

/// <summary>This program as a child process, with MariaDB and a new data folder.</summary>
internal sealed class HostProcess : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("orders-");
    private readonly TaskCompletionSource<string> _url = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly HttpClient _http = new();
    private readonly Process _process;

    public HostProcess(string database, LogCheck log)
    {
        string[] arguments =
        [
            typeof(HostProcess).Assembly.Location,
            "--mariadb",
            "--database",
            database,
            "--url",
            "http://127.0.0.1:0",
            $"--Waverless:DataFolder={_folder.FullName}",
        ];
        var watch = log.WatchConsole();
        _process = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true }
        )!;
        _process.OutputDataReceived += (_, output) =>
        {
            watch(output.Data ?? "");
            if (output.Data is null)
            {
                _url.TrySetException(new InvalidOperationException("A host has exited."));
            }
            else if (output.Data.Split(' ', ';') is ["Listening", "on", var url, ..])
            {
                _url.SetResult(url);
            }
        };
        _process.BeginOutputReadLine();
    }

    public Task Started => _url.Task;

    public async Task<HttpStatusCode> PostAsync(string path, Order order)
    {
        var url = new Uri(await _url.Task + path);
        using var response = await _http.PostAsJsonAsync(url, order, ShopJson.Default.Order);
        return response.StatusCode;
    }

    /// <summary>Kills the process and deletes its data folder.</summary>
    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        _http.Dispose();
        _folder.Delete(recursive: true);
    }
}
