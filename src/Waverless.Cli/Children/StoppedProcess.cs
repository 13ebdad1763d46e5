using System.Diagnostics;
using System.Globalization;

namespace Waverless.Cli.Children;

/// <summary>
/// Suspends another process until this object is disposed. If the current process ends first, a
/// helper shell resumes the suspended process.
/// </summary>
internal sealed class StoppedProcess : IAsyncDisposable
{
    // The helper shell must ignore Ctrl+C, because the terminal sends that signal to child processes
    // too.
    private const string WatchdogScript =
        "trap '' INT TERM HUP; kill -STOP \"$0\"; echo; read -r _; kill -CONT \"$0\"";

    private readonly Process _watchdog;

    private StoppedProcess(Process watch) => _watchdog = watch;

    /// <summary>Suspends a process with SIGSTOP and returns once it has stopped.</summary>
    /// <exception cref="ToolException">The operating system does not support this.</exception>
    public static StoppedProcess Stop(int process)
    {
        if (OperatingSystem.IsWindows())
        {
            throw new ToolException(
                ExitCode.Failed,
                "not_supported",
                "Windows cannot suspend a process. Use 'partition', which has a similar effect."
            );
        }

        var start = new ProcessStartInfo("sh")
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            ArgumentList = { "-c", WatchdogScript, process.ToString(CultureInfo.InvariantCulture) },
        };
        var watch = Process.Start(start)!;
        watch.StandardOutput.ReadLine();
        return new StoppedProcess(watch);
    }

    /// <summary>Resumes the process with SIGCONT.</summary>
    public async ValueTask DisposeAsync()
    {
        _watchdog.StandardInput.Close();
        await _watchdog.WaitForExitAsync();
        _watchdog.Dispose();
    }
}
