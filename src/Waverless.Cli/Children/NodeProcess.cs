using System.Text.Json;
using Waverless.Cli.Dev.Logs;

namespace Waverless.Cli.Children;

/// <summary>Controls a node in a child process. Only one command can run at a time.</summary>
internal sealed class NodeProcess : IAsyncDisposable
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(60);

    private readonly NodeSettings _settings;
    private readonly ILogSink _log;
    private readonly ToolProcess _process;
    private readonly TaskCompletionSource _ready = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );

    private TaskCompletionSource? _done;
    private StoppedProcess? _pause;

    private NodeProcess(NodeSettings settings, ILogSink log)
    {
        (_settings, _log, Url) = (settings, log, new Uri(settings.Url));
        _process = settings.NetworkNamespace is { } network
            ? ToolProcess.StartIn(network, OnOutput, NodeCommand.Name)
            : ToolProcess.Start(OnOutput, NodeCommand.Name);
    }

    /// <summary>HTTP address of the node.</summary>
    public Uri Url { get; private set; }

    public int ProcessId => _process.Id;

    public bool IsRunning => !_process.HasExited;

    public bool IsPaused => _pause is not null;

    /// <summary>Starts a node and waits until it is ready.</summary>
    /// <exception cref="ToolException">The node could not start.</exception>
    public static async Task<NodeProcess> StartAsync(
        NodeSettings settings,
        ILogSink log,
        CancellationToken ct
    )
    {
        var node = new NodeProcess(settings, log);
        try
        {
            await node._process.WriteLineAsync(ChildJson.Write(settings));
            var first = await Task.WhenAny(node._ready.Task, node._process.Exited)
                .WaitAsync(ReadyTimeout, ct);
            if (first != node._ready.Task && !node._ready.Task.IsCompleted)
            {
                throw NotStarted("its process ended");
            }

            await node._ready.Task;
            return node;
        }
        catch (TimeoutException)
        {
            await node.DisposeAsync();
            throw NotStarted($"it did not become ready within {ReadyTimeout.TotalSeconds} s");
        }
        catch
        {
            await node.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends a command and waits until the node has executed it.</summary>
    public async Task SendCommandAsync(string order, CancellationToken ct)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _done = done;
        await _process.WriteLineAsync(order);
        await Task.WhenAny(done.Task, _process.Exited).WaitAsync(ct);
    }

    /// <summary>Kills the process to simulate a crash.</summary>
    public Task KillAsync() => _process.KillAsync();

    /// <summary>Suspends the process. Its connections stay open.</summary>
    public void Pause() => _pause ??= StoppedProcess.Stop(_process.Id);

    /// <summary>Resumes the process.</summary>
    public async Task ResumeAsync()
    {
        if (_pause is { } pause)
        {
            _pause = null;
            await pause.DisposeAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await ResumeAsync();
        await _process.DisposeAsync();
    }

    private void OnOutput(string text)
    {
        if (JsonSerializer.Deserialize(text, ChildJson.Default.ChildLine) is not { } line)
        {
            return;
        }

        if (line.Entry is { } entry)
        {
            _log.Add(entry with { Node = _settings.NodeId });
        }
        else if (line.Ready is { } url)
        {
            Url = new Uri(url);
            _ready.TrySetResult();
        }
        else if (line.Failed is { } reason)
        {
            _ready.TrySetException(NotStarted(reason));
        }
        else
        {
            _done?.TrySetResult();
        }
    }

    private static ToolException NotStarted(string reason) =>
        new(ExitCode.Failed, "node_not_started", $"A node could not start: {reason}.");
}
