using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Npgsql;
using Waverless.Hosting.Cluster;
using Waverless.Messaging;

namespace Waverless.Storage.Postgres;

/// <summary>Determines the address on which a node listens for other nodes.</summary>
internal static class NodeEndpoint
{
    /// <summary>
    /// Returns the configured address. The default is the local IP address through which this host
    /// reaches the database, with a free port. The node id in the result is not set.
    /// </summary>
    /// <exception cref="ClusterSetupException">The configured address is invalid.</exception>
    public static async Task<NodeAddress> FindAsync(
        PostgresOptions options,
        NpgsqlConnectionStringBuilder database
    )
    {
        if (options.Address is not { Length: > 0 } address)
        {
            var own = await FindOwnAsync(database);
            return new NodeAddress(default, own.ToString(), FindFreePort(own));
        }

        var colon = address.LastIndexOf(':');
        var hasPort = colon > 0 && address.IndexOf(':', StringComparison.Ordinal) == colon;
        if (!hasPort && !address.Contains(']', StringComparison.Ordinal))
        {
            return new NodeAddress(default, address, FindFreePort(IPAddress.Any));
        }

        var host = address[..colon].Trim('[', ']');
        return
            int.TryParse(address[(colon + 1)..], CultureInfo.InvariantCulture, out var port)
            && port is > 0 and <= ushort.MaxValue
            ? new NodeAddress(default, host, port)
            : throw new ClusterSetupException(
                $"'Waverless:Postgres:Address' is '{address}'; expected 'host:port' with a port from 1 "
                    + "to 65535, or 'host'."
            );
    }

    /// <summary>Returns whether all hosts of a connection string are on this machine.</summary>
    public static bool IsLocal(string hosts) =>
        hosts
            .Split(',', StringSplitOptions.TrimEntries)
            .All(host =>
                host.Length == 0
                || host[0] is '/' or '@'
                || host.StartsWith("localhost", StringComparison.OrdinalIgnoreCase)
                || (IPEndPoint.TryParse(host, out var at) && IPAddress.IsLoopback(at.Address))
            );

    /// <summary>Returns this machine's address in the network of the database.</summary>
    private static async Task<IPAddress> FindOwnAsync(NpgsqlConnectionStringBuilder database)
    {
        var host = (database.Host ?? "").Split(',')[0].Trim();
        if (IsLocal(host))
        {
            return IPAddress.Loopback;
        }

        try
        {
            // Connecting a UDP socket sends nothing. It only selects the local address.
            using var socket = new Socket(SocketType.Dgram, ProtocolType.Udp);
            await socket.ConnectAsync(host.Split(':')[0], database.Port);
            var own = ((IPEndPoint)socket.LocalEndPoint!).Address;
            return own.IsIPv4MappedToIPv6 ? own.MapToIPv4() : own;
        }
        catch (SocketException)
        {
            return IPAddress.Loopback;
        }
    }

    /// <summary>Returns a port that is free for both UDP and TCP.</summary>
    private static int FindFreePort(IPAddress address)
    {
        while (true)
        {
            using var tcp = new TcpListener(address, 0);
            tcp.Start();
            var port = ((IPEndPoint)tcp.LocalEndpoint).Port;
            try
            {
                using var udp = new UdpClient(new IPEndPoint(address, port));
                return port;
            }
            catch (SocketException)
            {
                // The port is in use for UDP. The loop tries another one.
            }
        }
    }
}
