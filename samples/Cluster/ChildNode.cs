using System.Diagnostics;
using System.Globalization;
using System.Text.Json;

namespace ClusterSample;

/// <summary>A node that runs in a separate process.</summary>
internal sealed class ChildNode : IAsyncDisposable
{
    private static readonly TimeSpan ReadyMax = TimeSpan.FromMinutes(3);

    private readonly Process _process;
    private readonly Action<string> _checkLog = Check.Log.WatchConsole();
    private readonly TaskCompletionSource<Uri> _ready = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    /// <param name="arguments">Command line of the process.</param>
    /// <param name="settings">Additional settings for the <c>Waverless</c> section.</param>
    public ChildNode(
        IEnumerable<string> arguments,
        params IEnumerable<(string Key, string Value)> settings
    )
    {
        var start = new ProcessStartInfo(
            "dotnet",
            [typeof(ChildNode).Assembly.Location, .. arguments]
        )
        {
            RedirectStandardOutput = true,
            RedirectStandardInput = true,
        };
        foreach (var (key, value) in settings)
        {
            start.Environment[$"Waverless__{key}"] = value;
        }

        // These variables would give all nodes the same address.
        start.Environment.Remove("ASPNETCORE_URLS");
        start.Environment.Remove("ASPNETCORE_HTTP_PORTS");
        _process = new Process { StartInfo = start, EnableRaisingEvents = true };
        _process.OutputDataReceived += (_, line) => Heard(line.Data);
        _process.Exited += (_, _) =>
            _ready.TrySetException(
                new InvalidOperationException("A node has exited. Its output shows the reason.")
            );
        _process.Start();
        ProcessId = _process.Id;
        _process.BeginOutputReadLine();
    }

    /// <summary>Id of the node in the cluster. Available when the node is ready.</summary>
    public uint Id { get; private set; }

    /// <summary>Client for the node. Available when the node is ready.</summary>
    public HttpClient Http { get; } = new() { Timeout = TimeSpan.FromSeconds(30) };

    public int ProcessId { get; }

    public async Task ReadyAsync()
    {
        Http.BaseAddress = await _ready.Task.WaitAsync(ReadyMax);
        var answer = await Http.GetStringAsync("/_waverless/api/v1/cluster/members");
        using var members = JsonDocument.Parse(answer);
        Id = members.RootElement.GetProperty("self").GetUInt32();
    }

    /// <summary>Kills the process with SIGKILL.</summary>
    public async Task KillAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
    }

    /// <summary>Stops the process with SIGTERM, and waits until it has ended.</summary>
    public async Task StopAsync()
    {
        Signal("-TERM");
        await _process.WaitForExitAsync();
    }

    /// <summary>Suspends the process with SIGSTOP. Its connections stay open.</summary>
    public void Freeze() => Signal("-STOP");

    /// <summary>Resumes the process with SIGCONT.</summary>
    public void Thaw() => Signal("-CONT");

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            await KillAsync();
        }

        _process.Dispose();
        Http.Dispose();
    }

    private void Signal(string signal)
    {
        var pid = ProcessId.ToString(CultureInfo.InvariantCulture);
        using var kill = Process.Start("kill", [signal, pid]);
        kill.WaitForExit();
    }

    private void Heard(string? line)
    {
        if (line?.Split(' ') is [NodeProcess.Ready, var address])
        {
            _ready.TrySetResult(new Uri(address));
        }
        else if (line is not null)
        {
            _checkLog(line);
            Console.WriteLine($"  [process {ProcessId}] {line}");
        }
    }
}
