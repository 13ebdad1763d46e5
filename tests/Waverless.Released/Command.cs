using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;

namespace Waverless.Released;

/// <summary>A child process. Disposing kills the process and its children.</summary>
internal sealed class Command : IDisposable
{
    private readonly Process _process;
    private readonly ConcurrentQueue<string> _lines = new();
    private readonly TaskCompletionSource _exited = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    public Command(string folder, string[] command, params (string Name, string Value)[] variables)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            WorkingDirectory = folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in variables)
        {
            start.Environment[name] = value;
        }

        _process = new Process { StartInfo = start, EnableRaisingEvents = true };
        _process.Exited += (_, _) => _exited.TrySetResult();
        _process.OutputDataReceived += Add;
        _process.ErrorDataReceived += Add;
        try
        {
            _process.Start();
        }
        catch (Win32Exception exception)
        {
            throw new CheckException(exception.Message);
        }

        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public IEnumerable<string> Lines => _lines;

    public string Tail => string.Join('\n', _lines.TakeLast(40));

    public bool HasExited => _process.HasExited;

    /// <summary>Returns the output of a command, or throws if the command fails.</summary>
    public static async Task<string[]> RunAsync(string folder, params string[] command)
    {
        using var child = new Command(folder, command);
        return await child.WaitAsync(TimeSpan.FromHours(1)) == 0
            ? [.. child.Lines]
            : throw new CheckException($"'{string.Join(' ', command)}' failed:\n{child.Tail}");
    }

    public void CloseInput() => _process.StandardInput.Close();

    /// <summary>Returns the exit code. Null if the process is still running after the timeout.</summary>
    public async Task<int?> WaitAsync(TimeSpan timeout)
    {
        if (await Task.WhenAny(_exited.Task, Task.Delay(timeout)) != _exited.Task)
        {
            return null;
        }

        // A child of a crashed process can keep the output open.
        await Task.WhenAny(_process.WaitForExitAsync(), Task.Delay(TimeSpan.FromSeconds(10)));
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.WaitForExit(TimeSpan.FromSeconds(10));
        _process.Dispose();
    }

    private void Add(object sender, DataReceivedEventArgs line)
    {
        if (line.Data is { } text)
        {
            _lines.Enqueue(text);
        }
    }
}
