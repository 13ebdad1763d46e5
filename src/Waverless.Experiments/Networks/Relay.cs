using System.Net;
using System.Net.Sockets;

namespace Waverless.Experiments.Networks;

/// <summary>Forwards TCP connections from one node to another, with limited bandwidth and a delay.</summary>
internal sealed class Relay : IAsyncDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly CancellationTokenSource _stop = new();
    private readonly IPEndPoint _server;
    private readonly ShapedLink _clientLink;
    private readonly ShapedLink _serverLink;
    private readonly Task _accepting;

    /// <summary>Starts to listen on a free loopback port.</summary>
    /// <param name="server">Address to which connections are forwarded.</param>
    /// <param name="clientLink">Carries the data to the server.</param>
    /// <param name="serverLink">Carries the data from the server.</param>
    public Relay(IPEndPoint server, ShapedLink clientLink, ShapedLink serverLink)
    {
        (_server, _clientLink, _serverLink) = (server, clientLink, serverLink);
        _listener.Start();
        Port = ((IPEndPoint)_listener.LocalEndpoint).Port;
        _accepting = AcceptAsync();
    }

    public int Port { get; }

    /// <summary>Stops listening and closes all connections.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        List<Task> connections = [];
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                connections.Add(ForwardAsync(await _listener.AcceptSocketAsync(_stop.Token)));
                connections.RemoveAll(connection => connection.IsCompletedSuccessfully);
            }
            catch (Exception e) when (IsDisconnect(e))
            {
                // The relay is stopping, or the client closed the connection before it was accepted.
            }
        }

        await Task.WhenAll(connections);
    }

    private async Task ForwardAsync(Socket accepted)
    {
        using var client = accepted;
        using var server = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var failed = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        try
        {
            client.NoDelay = server.NoDelay = true;
            await server.ConnectAsync(_server, failed.Token);
        }
        catch (Exception e) when (IsDisconnect(e))
        {
            // The server is not running. The client sees a closed connection and tries again.
            return;
        }

        await Task.WhenAll(
            CopyAsync(_clientLink, client, server, failed),
            CopyAsync(_serverLink, server, client, failed)
        );
    }

    private static async Task CopyAsync(
        ShapedLink link,
        Socket from,
        Socket to,
        CancellationTokenSource failed
    )
    {
        try
        {
            await using var source = new NetworkStream(from);
            await using var destination = new NetworkStream(to);
            await link.CopyAsync(source, destination, failed.Token);
            to.Shutdown(SocketShutdown.Send);
        }
        catch (Exception e) when (IsDisconnect(e))
        {
            await failed.CancelAsync();
        }
    }

    private static bool IsDisconnect(Exception e) =>
        e is IOException or SocketException or OperationCanceledException;
}
