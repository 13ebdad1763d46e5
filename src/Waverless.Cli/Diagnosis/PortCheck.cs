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
        var unreachable = new Finding("node", FindingStatus.Problem, reason.Message)
        {
            Fix = reason.Hint,
        };
        if (!url.IsLoopback)
        {
            return unreachable;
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

        return isNamed
            ? unreachable
            : new("port", FindingStatus.Ok, $"Port {url.Port} is free. No node is running there.");
    }
}
