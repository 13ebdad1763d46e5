using System.Diagnostics;
using Samples;

namespace Claims;

/// <summary>Runs the sample in a child process, so that the check can kill and restart it.</summary>
internal sealed class HostProcess(string folder, LogCheck log) : IAsyncDisposable
{
    /// <summary>Start of the line with which the host prints its address.</summary>
    public const string Ready = "Listening on ";

    private Process? _process;
    private Task _reading = Task.CompletedTask;

    /// <summary>Base address of the host. It changes with each start.</summary>
    public Uri? Address { get; private set; }

    /// <summary>Kills the host if it runs, and starts it on the same data.</summary>
    public async Task RestartAsync(int release, TimeSpan hold)
    {
        await KillAsync();
        string[] arguments =
        [
            typeof(HostProcess).Assembly.Location,
            "--url=http://127.0.0.1:0",
            $"--data={folder}",
            $"--release={release}",
            $"--hold={hold}",
        ];
        _process = Process.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true }
        )!;
        var check = log.WatchConsole();
        using var timeout = new CancellationTokenSource(Tour.Timeout);
        var output = "";
        while (await _process.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
        {
            check(line);
            if (line.StartsWith(Ready, StringComparison.Ordinal))
            {
                Address = new Uri(line[Ready.Length..]);
                _reading = ReadToEndAsync(_process.StandardOutput, check);
                return;
            }

            output += $" {line}";
        }

        throw new InvalidOperationException($"The host exited before it was ready:{output}");
    }

    /// <summary>Kills the host like <c>kill -9</c>, so that it cannot finish its work.</summary>
    public async Task KillAsync()
    {
        if (_process is { } process)
        {
            process.Kill();
            await process.WaitForExitAsync();
            await _reading;
            process.Dispose();
            _process = null;
        }
    }

    public async ValueTask DisposeAsync() => await KillAsync();

    private static async Task ReadToEndAsync(StreamReader output, Action<string> check)
    {
        while (await output.ReadLineAsync() is { } line)
        {
            check(line);
        }
    }
}
