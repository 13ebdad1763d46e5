using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Waverless.Cli.Children;

/// <summary>
/// Runs the CLI in a child process. The child exits when its standard input is closed. The operating
/// system closes that input when the parent process ends for any reason, so the child does not
/// outlive the parent.
/// </summary>
internal sealed class ToolProcess : IAsyncDisposable
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(15);
    private readonly Process _process;

    private ToolProcess(Process process)
    {
        _process = process;
        // Store the task, because each call of WaitForExitAsync would register another wait for the
        // end of the process.
        Exited = process.WaitForExitAsync();
    }

    public int Id => _process.Id;

    public bool HasExited => _process.HasExited;

    /// <summary>Completes when the process has ended.</summary>
    public Task Exited { get; }

    /// <summary>Returns the command line that starts this tool, one word per item.</summary>
    public static string[] CommandLine(params ReadOnlySpan<string> arguments) =>
        [Dotnet(), typeof(ToolProcess).Assembly.Location, .. arguments];

    /// <summary>Starts the tool.</summary>
    /// <param name="heard">Called for each line of output, one at a time.</param>
    /// <param name="arguments">Command-line arguments.</param>
    public static ToolProcess Start(Action<string> heard, params ReadOnlySpan<string> arguments) =>
        Run(heard, CommandLine(arguments));

    /// <summary>Starts the tool in a Linux network namespace.</summary>
    /// <param name="network">File of the namespace.</param>
    /// <param name="heard">Called for each line of output, one at a time.</param>
    /// <param name="command">Command of the tool.</param>
    public static ToolProcess StartIn(string network, Action<string> heard, string command) =>
        Run(heard, ["nsenter", $"--net={network}", .. CommandLine(command)]);

    private static ToolProcess Run(Action<string> heard, string[] words)
    {
        var start = new ProcessStartInfo(words[0], words[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        var process = new Process { StartInfo = start, EnableRaisingEvents = true };
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is { } text)
            {
                heard(text);
            }
        };
        process.Start();
        process.BeginOutputReadLine();
        return new ToolProcess(process);
    }

    /// <summary>Sends a line to the process. Does nothing if the process has ended.</summary>
    public async Task WriteLineAsync(string line)
    {
        try
        {
            await _process.StandardInput.WriteLineAsync(line);
            await _process.StandardInput.FlushAsync();
        }
        catch (IOException)
        {
            // Ignore the error. The process has ended, and the task Exited reports that.
        }
    }

    /// <summary>Kills the process and waits until it has ended.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await Exited;
    }

    /// <summary>Asks the process to stop, and kills it if it does not stop in time.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.StandardInput.Close();
            try
            {
                await Exited.WaitAsync(ExitTimeout);
            }
            catch (TimeoutException)
            {
                await KillAsync();
            }
        }

        _process.Dispose();
    }

    /// <summary>
    /// Returns the path of the dotnet executable that runs this process, because that executable
    /// might not be on the PATH.
    /// </summary>
    private static string Dotnet()
    {
        var runtime = RuntimeEnvironment.GetRuntimeDirectory();
        var name = OperatingSystem.IsWindows() ? "dotnet.exe" : "dotnet";
        var path = Path.GetFullPath(Path.Combine(runtime, "..", "..", "..", name));
        return File.Exists(path) ? path : name;
    }
}
