using System.Diagnostics;
using Samples;

namespace MapReduceSample;

/// <summary>This program as one node of a cluster, in another process.</summary>
internal sealed class NodeProcess(int port, string[] settings, LogCheck log) : IDisposable
{
    private Process? _process;

    public HttpClient Http { get; } =
        new() { BaseAddress = new($"http://127.0.0.1:{port}"), Timeout = Timeout.InfiniteTimeSpan };

    public async Task StartAsync(CancellationToken ct)
    {
        string[] arguments =
        [
            typeof(NodeProcess).Assembly.Location,
            $"--urls={Http.BaseAddress}",
            "--Logging:LogLevel:Default=Warning",
            .. settings,
        ];
        var checkLine = log.WatchConsole();
        _process = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true }
        )!;
        _process.OutputDataReceived += (_, line) => checkLine(line.Data ?? "");
        _process.BeginOutputReadLine();
        while (!await IsReadyAsync(ct))
        {
            if (_process.HasExited)
            {
                throw new InvalidOperationException($"The node at port {port} has exited.");
            }

            await Task.Delay(100, ct);
        }
    }

    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public void Dispose()
    {
        Kill();
        Http.Dispose();
    }

    private async Task<bool> IsReadyAsync(CancellationToken ct)
    {
        try
        {
            using var response = await Http.GetAsync("/health/ready", ct);
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
