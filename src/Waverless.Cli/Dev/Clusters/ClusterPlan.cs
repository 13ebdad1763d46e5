using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Waverless.Cli.Dev.Clusters;

/// <summary>Creates the cluster file for a cluster on this machine.</summary>
internal static class ClusterPlan
{
    // These ports are below the range that operating systems use for outgoing connections.
    private const int FirstPort = 20_000;
    private const int LastPort = 30_000;

    /// <summary>
    /// Returns the cluster file. All nodes are masters and workers, and the first one also stores
    /// the metadata.
    /// </summary>
    /// <param name="urls">HTTP addresses of the nodes, in the order of their ids.</param>
    public static string Write(IReadOnlyList<string> urls) =>
        WriteNodes(
            FreePorts(urls.Count)
                .Zip(urls, (port, url) => $"addr: '127.0.0.1:{port}', http: '{url}'")
        );

    /// <summary>
    /// Returns the cluster file for nodes with the given addresses. All nodes are masters and
    /// workers, and the first one also stores the metadata.
    /// </summary>
    public static string Write(IReadOnlyList<IPEndPoint> addresses) =>
        WriteNodes(addresses.Select(address => $"addr: '{address}'"));

    /// <summary>Returns loopback ports that are free for TCP and UDP.</summary>
    public static List<int> FreePorts(int count)
    {
        var found = new List<int>();
        for (
            var port = Random.Shared.Next(FirstPort, LastPort - 1_000);
            found.Count < count;
            port++
        )
        {
            if (port > LastPort)
            {
                throw new ToolException(
                    ExitCode.Failed,
                    "no_ports",
                    $"Could not find {count} free ports between {FirstPort} and {LastPort}."
                );
            }

            if (IsFree(port))
            {
                found.Add(port);
            }
        }

        return found;
    }

    private static string WriteNodes(IEnumerable<string> nodes)
    {
        var text = new StringBuilder("nodes:\n");
        foreach (var (index, keys) in nodes.Index())
        {
            var roles = index == 0 ? "meta, master, worker" : "master, worker";
            text.Append($"  {index + 1}: {{{keys}, spec: [{roles}]}}\n");
        }

        return text.ToString();
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var tcp = new Socket(SocketType.Stream, ProtocolType.Tcp);
            tcp.Bind(new IPEndPoint(IPAddress.Loopback, port));
            using var udp = new Socket(SocketType.Dgram, ProtocolType.Udp);
            udp.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
