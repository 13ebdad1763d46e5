using System.Net;
using System.Net.Sockets;
using Waverless.Concurrency;
using Waverless.Invocations;
using Waverless.Processes.Connections;
using Waverless.Processes.Http;
using Waverless.Processes.Starting;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Instances;

/// <summary>A process that is ready for calls, with its connection. Thread-safe.</summary>
internal sealed class ProcessInstance(GuardedProcess process, ProcessConnection connection)
{
    private readonly AppServer? _http = HttpAddress.Parse(connection.Hello.Endpoint) is { } address
        ? new AppServer(ct => HttpConnector.ConnectAsync(address, ct))
        : null;

    private int _isStopping;

    public ProcessConnection Connection => connection;

    /// <summary>HTTP server of the process. Null if it has none.</summary>
    public AppServer? Http => _http;

    /// <summary>
    /// Counts the callers that are using the process. The process is not stopped while it has callers.
    /// </summary>
    public InFlight Users { get; } = new();

    /// <summary>Whether the process accepts calls.</summary>
    public bool IsAlive =>
        !connection.Lost.IsCompleted && !process.Exited.IsCompleted && _isStopping == 0;

    /// <summary>
    /// Completes with the exit code when the process and all its child processes have ended.
    /// </summary>
    public Task<int> Exited => process.Exited;

    /// <summary>Whether the node has asked the process to end.</summary>
    public bool IsStopping => Volatile.Read(ref _isStopping) != 0;

    /// <summary>Waits until the process has ended and returns the reason.</summary>
    public async Task<string> GetExitReasonAsync()
    {
        var reason = await connection.Lost;
        process.Kill();
        var code = await process.Exited;
        return $"{reason} The process ended with exit code {code}.{process.ExitDetails}";
    }

    /// <summary>Asks the process to end, and kills it if it does not end in time.</summary>
    public async Task StopAsync(TimeSpan patience)
    {
        if (Interlocked.Exchange(ref _isStopping, 1) == 0 && !connection.Lost.IsCompleted)
        {
            // An HTTP server may wait for its connections to close before the process ends.
            _http?.Dispose();
            if (connection.Send(new Frame { Drain = new Drain() }))
            {
                await process.Exited.EndsWithinAsync(patience, TimeProvider.System);
            }
        }

        Kill();
        await process.Exited;
    }

    /// <summary>
    /// Closes the connection without ending the process, and returns the process.
    /// </summary>
    public GuardedProcess Detach()
    {
        Volatile.Write(ref _isStopping, 1);
        connection.Dispose();
        return process;
    }

    /// <summary>Kills the process and all its child processes.</summary>
    public void Kill()
    {
        process.Dispose();
        connection.Dispose();
        _http?.Dispose();
    }
}

/// <summary>Connects to the HTTP server of a process.</summary>
internal static class HttpConnector
{
    public static async ValueTask<Stream> ConnectAsync(EndPoint address, CancellationToken ct)
    {
        var isTcp = address.AddressFamily != AddressFamily.Unix;
        var protocol = isTcp ? ProtocolType.Tcp : ProtocolType.Unspecified;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, protocol);
        try
        {
            if (isTcp)
            {
                socket.NoDelay = true;
            }

            await socket.ConnectAsync(address, ct);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
