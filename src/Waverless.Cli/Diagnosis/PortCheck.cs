using System.Net;
using System.Net.Sockets;
using Waverless.Hosting.Checks;

namespace Waverless.Cli.Diagnosis;

/// <summary>Determines why no node answers at an address.</summary>
internal static class PortCheck
{
    public static Finding Run(Uri url, ToolException reason)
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

        return new Finding(
            "port",
            FindingStatus.Ok,
            $"Port {url.Port} is free. No node is running there."
        );
    }
}
