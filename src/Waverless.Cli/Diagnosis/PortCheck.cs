using System.Net;
using System.Net.Sockets;
using Waverless.Hosting.Checks;

namespace Waverless.Cli.Diagnosis;

/// <summary>Determines why no node answers at an address.</summary>
internal static class PortCheck
{
    /// <param name="url">The address.</param>
    /// <param name="reason">Why the request has failed.</param>
    /// <param name="isNamed">
    /// Whether the user has named the address. Otherwise, the command can be a check of this machine alone.
    /// </param>
    public static Finding Run(Uri url, ToolException reason, bool isNamed)
    {
        if (!url.IsLoopback)
        {
            return new Finding("node", FindingStatus.Problem, reason.Message) { Fix = reason.Hint };
        }

        try
        {
            using var probe = new TcpListener(IPAddress.Loopback, url.Port);
            probe.Start();
        }
        catch (SocketException)
        {
            return new Finding(
                "port",
                FindingStatus.Problem,
                $"Port {url.Port} is in use, but no node responds there."
            )
            {
                Impact = "A node cannot listen on this port.",
                Fix = "Stop the other program, or use another port for the node.",
            };
        }

        var free = $"Port {url.Port} is free. No node is running there.";
        return isNamed
            ? new("port", FindingStatus.Problem, free) { Fix = reason.Hint }
            : new("port", FindingStatus.Ok, free);
    }
}
