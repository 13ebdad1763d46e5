using System.Collections.Concurrent;
using System.Diagnostics;

namespace Waverless.Testing.Contracts.Databases;

/// <summary>A process of the user's host program. Thread-safe.</summary>
internal sealed class HostProcess : IDisposable
{
    /// <summary>Environment variable that makes a host hold the orders that ask for it.</summary>
    public const string Holds = "WAVERLESS_CONTRACT_HOLDS";

    /// <summary>Separates replies from the host's log.</summary>
    public const string Marker = "waverless-contract ";

    public const string Error = "error ";
    public const string PlannedError = "The case has planned this error.";

    private const int LogLinesMax = 60;

    private readonly Process _process;
    private readonly ConcurrentDictionary<string, TaskCompletionSource<string>> _replies = new();
    private readonly ConcurrentQueue<string> _log = new();
    private readonly TaskCompletionSource<string> _ended = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly Lock _input = new();
    private int _lastCommand;

    public HostProcess(ProcessStartInfo start, string folder, bool holds)
    {
        Folder = folder;
        lock (start)
        {
            start.RedirectStandardInput = true;
            start.RedirectStandardOutput = true;
            start.RedirectStandardError = true;
            start.Environment["Waverless__DataFolder"] = folder;
            start.Environment[Holds] = holds ? "1" : "0";
            _process = Process.Start(start)!;
        }

        _process.OutputDataReceived += (_, line) => ReadOutput(line.Data);
        _process.ErrorDataReceived += (_, line) => AddToLog(line.Data ?? "");
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public string Folder { get; }

    public bool WasKilled { get; private set; }

    public bool HasEnded => _ended.Task.IsCompleted;

    /// <summary>The last lines of the host's output.</summary>
    public string Log => string.Join('\n', _log);

    /// <summary>Returns a task that completes when the host holds the order.</summary>
    public Task WhenHolding(string order) => ReplyTo(order).Task;

    /// <summary>Sends a command. The reply begins with <see cref="Error"/> if it has failed.</summary>
    public async Task<string> SendAsync(string command, CancellationToken ct)
    {
        var id = $"{Interlocked.Increment(ref _lastCommand)}";
        var reply = ReplyTo(id).Task;
        try
        {
            lock (_input)
            {
                _process.StandardInput.WriteLine($"{id} {command}");
            }
        }
        catch (IOException)
        {
            // The process has ended.
        }

        var text = await Task.WhenAny(reply, _ended.Task).Unwrap().WaitAsync(ct);
        _replies.TryRemove(id, out _);
        if (text.StartsWith(Error, StringComparison.Ordinal))
        {
            AddToLog($"'{command}': {text}");
        }

        return text;
    }

    /// <summary>Ends the process with SIGKILL, also if it is frozen.</summary>
    public async Task KillAsync()
    {
        WasKilled = true;
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    public Task FreezeAsync() => SignalAsync("STOP");

    public Task ThawAsync() => SignalAsync("CONT");

    public void Dispose() => _process.Dispose();

    private async Task SignalAsync(string signal)
    {
        using var kill = Process.Start("/bin/sh", ["-c", $"kill -s {signal} {_process.Id}"]);
        await kill.WaitForExitAsync();
        Assert.True(kill.ExitCode == 0, $"The signal {signal} did not reach the host.");
    }

    private TaskCompletionSource<string> ReplyTo(string id) =>
        _replies.GetOrAdd(id, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));

    private void ReadOutput(string? line)
    {
        if (line is null)
        {
            _ended.TrySetResult($"{Error}The host has ended.");
        }
        else if (
            line.Split(Marker, 2) is [_, var reply]
            && reply.Split(' ', 2) is [var id, var text]
        )
        {
            ReplyTo(id).TrySetResult(text);
        }
        else
        {
            AddToLog(line);
        }
    }

    private void AddToLog(string line)
    {
        if (
            line.Contains(PlannedError, StringComparison.Ordinal)
            || line.TrimStart().StartsWith("at ", StringComparison.Ordinal)
        )
        {
            return;
        }

        _log.Enqueue(line);
        if (_log.Count > LogLinesMax)
        {
            _log.TryDequeue(out _);
        }
    }
}
