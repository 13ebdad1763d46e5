using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Waverless.Apps;
using Waverless.Processes.Checkpoints;
using Waverless.Processes.Connections;
using Waverless.Processes.ControlGroups;
using Waverless.Processes.Diagnostics;
using Waverless.Processes.Starting;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Instances;

/// <summary>Starts the processes of one app version. Thread-safe.</summary>
/// <param name="app">Name of the app.</param>
/// <param name="protocol">Protocol of the process.</param>
/// <param name="manifest">Manifest with the functions and settings of the app.</param>
/// <param name="options">Timeouts and limits.</param>
/// <param name="groups">Creates the control groups that limit the processes' resources.</param>
/// <param name="log">Logger for the output of the processes.</param>
/// <param name="metrics">Metrics for the duration of starts.</param>
internal sealed class ProcessStarter(
    string app,
    IProcessProtocol protocol,
    AppManifest manifest,
    ProcessOptions options,
    ControlGroupParent groups,
    ILogger log,
    ProcessMetrics metrics
)
{
    private readonly FrameLimits _limits = new(options.FrameBytesMax, options.UnreadBytesMax);

    /// <summary>Starts a process and waits until it is ready.</summary>
    /// <param name="plan">
    /// Command that starts the process. The method adds the connection settings.
    /// </param>
    /// <param name="ct">Cancels the start and kills the process.</param>
    /// <exception cref="StartFailedException">The process did not become ready.</exception>
    /// <exception cref="OperationCanceledException">The start was cancelled.</exception>
    public Task<ProcessInstance> StartAsync(StartPlan plan, CancellationToken ct) =>
        metrics.MeasureAsync(
            "plain",
            () =>
                HandshakeAsync(
                    (socket, secret) =>
                        GuardedProcess.Start(
                            protocol.Configure(plan, socket, secret),
                            CreateGroup(),
                            Print
                        ),
                    options.StartTimeout,
                    ct
                )
        );

    /// <summary>Restores a process from a checkpoint and waits until it is ready.</summary>
    /// <param name="plan">Command that restores the process.</param>
    /// <param name="restoreFile">
    /// File from which the process reads how to connect to the node.
    /// </param>
    /// <param name="ct">Cancels the start and kills the process.</param>
    /// <inheritdoc cref="StartAsync" path="/exception"/>
    public Task<ProcessInstance> RestoreAsync(
        StartPlan plan,
        string restoreFile,
        CancellationToken ct
    ) =>
        metrics.MeasureAsync(
            "restored",
            () =>
                HandshakeAsync(
                    (socket, secret) =>
                    {
                        RestoreFile.Write(restoreFile, socket, secret);
                        return GuardedProcess.Start(plan, CreateGroup(), Print);
                    },
                    options.CheckpointTimeout,
                    ct
                )
        );

    /// <summary>Reconnects to a process that has closed its connection for a checkpoint.</summary>
    /// <inheritdoc cref="RestoreAsync" path="/exception"/>
    public Task<ProcessInstance> ReconnectAsync(
        GuardedProcess process,
        string restoreFile,
        CancellationToken ct
    ) =>
        HandshakeAsync(
            (socket, secret) =>
            {
                RestoreFile.Write(restoreFile, socket, secret);
                return process;
            },
            options.CheckpointTimeout,
            ct
        );

    /// <summary>
    /// Creates the control group of the next process. Null if the system does not support or allow
    /// it.
    /// </summary>
    private ControlGroup? CreateGroup() => groups.Create(ResourceLimits.Of(manifest, options));

    private async Task<ProcessInstance> HandshakeAsync(
        Func<string, string, GuardedProcess> begin,
        TimeSpan longest,
        CancellationToken ct
    )
    {
        var expected = protocol.CreateHandshake(app, manifest);
        try
        {
            using var socket = new ProcessSocket(expected, Connect);
            return await HandshakeAsync(
                begin(socket.Path, expected.Secret ?? ""),
                socket,
                longest,
                ct
            );
        }
        catch (Exception e)
            when (e
                    is Win32Exception
                        or SocketException
                        or IOException
                        or UnauthorizedAccessException
            )
        {
            throw new StartFailedException($"The process could not be started: {e.Message}.", e);
        }
    }

    private ProcessConnection Connect(Socket socket) => new(socket, _limits, protocol.Open);

    private async Task<ProcessInstance> HandshakeAsync(
        GuardedProcess process,
        ProcessSocket socket,
        TimeSpan longest,
        CancellationToken ct
    )
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(longest);
        try
        {
            var accepting = socket.AcceptAsync(patience.Token);
            if (await Task.WhenAny(accepting, process.Exited) != accepting)
            {
                await patience.CancelAsync();
            }

            // Close the socket before the welcome frame is sent, so that no other client can
            // connect.
            var connection = await accepting;
            socket.Dispose();
            return Welcome(process, connection);
        }
        catch (Exception e) when (e is OperationCanceledException or ProtocolException)
        {
            var hasExited = process.Exited.IsCompleted;
            process.Dispose();
            ct.ThrowIfCancellationRequested();
            var code = await process.Exited;
            var reason =
                e is ProtocolException ? e.Message
                : hasExited ? $"The process ended with exit code {code} before it was ready."
                : $"The process did not become ready within {longest}.";
            throw new StartFailedException(reason + process.ExitDetails, e)
            {
                Report = string.Join('\n', process.OutputTail.Prepend(reason + process.LimitsHit)),
            };
        }
    }

    [SuppressMessage("Performance", "CA1873", Justification = "The message is already a string.")]
    private ProcessInstance Welcome(GuardedProcess process, ProcessConnection connection)
    {
        connection.Logged = entry =>
            Log.Entry(log, Calls.HostRequests.LevelOf(entry), entry.Message);
        connection.Open(
            new Welcome
            {
                Protocol = ProcessHandshake.Protocol,
                FrameBytesMax = (uint)options.FrameBytesMax,
                RequestsMax = (uint)options.RequestsMax,
                Config = { ProcessManifest.Settings(manifest) },
            }
        );
        return new ProcessInstance(process, connection);
    }

    private void Print(string line, bool isError) =>
        Log.Entry(log, isError ? LogLevel.Warning : LogLevel.Information, line);
}
