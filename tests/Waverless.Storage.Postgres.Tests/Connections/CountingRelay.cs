using System.Net;
using System.Net.Sockets;
using Npgsql;

namespace Waverless.Storage.Postgres.Connections;

/// <summary>Counts the round trips to the shared server, except those of the node's registration.</summary>
internal sealed class CountingRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private int _roundTrips;
    private int _generation;

    public CountingRelay(string database)
    {
        _listener.Start();
        ConnectionString = new NpgsqlConnectionStringBuilder(database)
        {
            Host = "127.0.0.1",
            Port = ((IPEndPoint)_listener.LocalEndpoint).Port,
        }.ConnectionString;
        _ = AcceptAsync();
    }

    public string ConnectionString { get; }

    /// <summary>Delay of the data in each direction.</summary>
    public TimeSpan Delay { get; set; }

    /// <summary>Returns the number of round trips since the last call.</summary>
    public int Take() => Interlocked.Exchange(ref _roundTrips, 0);

    /// <summary>Closes each open connection at its next use, as a firewall does after a timeout.</summary>
    public void Expire() => Interlocked.Increment(ref _generation);

    public void Dispose() => _listener.Dispose();

    private async Task CopyAsync(Socket from, Socket to, Action<ReadOnlyMemory<byte>> observe)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReceiveAsync(buffer) is > 0 and var count)
        {
            await Task.Delay(Delay);
            observe(buffer.AsMemory(0, count));
            await to.SendAsync(buffer.AsMemory(0, count));
        }
    }

    /// <summary>Ends with an exception when the relay is disposed.</summary>
    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = RelayAsync(await _listener.AcceptSocketAsync());
        }
    }

    private async Task RelayAsync(Socket accepted)
    {
        var generation = Volatile.Read(ref _generation);
        using var client = accepted;
        using var server = new Socket(
            AddressFamily.Unix,
            SocketType.Stream,
            ProtocolType.Unspecified
        );
        var (folder, port) = (SharedServer.Server.Folder, SharedServer.Server.Port);
        await server.ConnectAsync(new UnixDomainSocketEndPoint($"{folder}/.s.PGSQL.{port}"));
        client.NoDelay = true;

        // The statements of the registration are prepared once, on connections of their own.
        var (isAnswered, isRegistration) = (true, false);
        await Task.WhenAny(
            CopyAsync(server, client, _ => isAnswered = true),
            CopyAsync(
                client,
                server,
                sent =>
                {
                    if (generation != Volatile.Read(ref _generation))
                    {
                        throw new IOException("The connection has expired.");
                    }

                    isRegistration |= sent.Span.IndexOf("SET beat = beat + 1"u8) >= 0;
                    Interlocked.Add(ref _roundTrips, isAnswered && !isRegistration ? 1 : 0);
                    isAnswered = false;
                }
            )
        );
    }
}
