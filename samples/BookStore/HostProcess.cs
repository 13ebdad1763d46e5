using System.Diagnostics;
using Samples;

namespace BookStore;

/// <summary>
/// Runs the shop's host in a separate process, so that it can be killed and restarted on the same
/// data.
/// </summary>
internal sealed class HostProcess(string data, LogCheck log) : IAsyncDisposable
{
    private static readonly TimeSpan ReadyMax = TimeSpan.FromSeconds(60);

    private Process? _process;
    private Task _reading = Task.CompletedTask;

    /// <summary>Base address of the host. It changes with each start.</summary>
    public Uri? Address { get; private set; }

    public async Task StartAsync()
    {
        var start = new ProcessStartInfo("dotnet") { RedirectStandardOutput = true };
        string[] words =
        [
            typeof(HostProcess).Assembly.Location,
            "--url",
            "http://127.0.0.1:0",
            "--data",
            data,
        ];
        foreach (var word in words)
        {
            start.ArgumentList.Add(word);
        }

        _process = Process.Start(start)!;
        var check = log.WatchConsole();
        using var timeout = new CancellationTokenSource(ReadyMax);
        var said = "";
        while (await _process.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
        {
            check(line);
            if (line.StartsWith(ShopHost.Ready, StringComparison.Ordinal))
            {
                Address = new Uri(line[ShopHost.Ready.Length..]);
                _reading = ReadToEndAsync(_process.StandardOutput, check);
                return;
            }

            said += $" {line}";
        }

        throw new InvalidOperationException($"The host exited before it was ready:{said}");
    }

    /// <summary>
    /// Kills the host with SIGKILL. The processes of its apps must then exit by themselves.
    /// </summary>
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

    /// <summary>
    /// Returns the Java processes that run the apps. Empty on systems without <c>/proc</c>.
    /// </summary>
    public IEnumerable<Process> Apps()
    {
        foreach (var java in Process.GetProcessesByName("java"))
        {
            if (WorkingFolder(java).StartsWith(data, StringComparison.Ordinal))
            {
                yield return java;
            }
            else
            {
                java.Dispose();
            }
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

    private static string WorkingFolder(Process process)
    {
        try
        {
            return new FileInfo($"/proc/{process.Id}/cwd").LinkTarget ?? "";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }
}
