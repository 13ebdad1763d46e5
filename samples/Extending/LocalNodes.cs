using System.Net;
using System.Net.Sockets;

namespace Extending;

/// <summary>Settings for three nodes on this machine. Real hosts have them in appsettings.json.</summary>
internal sealed class LocalNodes : IDisposable
{
    private readonly DirectoryInfo _certificates = Directory.CreateTempSubdirectory(
        "waverless-extending-"
    );

    // Below the ports that the system assigns to outgoing connections.
    private readonly int[] _ports =
    [
        .. Enumerable.Range(10_000, 20_000).Shuffle().Where(IsFree).Take(3),
    ];

    public Dictionary<string, string?> SettingsOf(int node) =>
        new()
        {
            ["Waverless:NodeId"] = $"{node}",
            ["Waverless:CertificateFolder"] = _certificates.FullName,
            ["Waverless:Nodes:1:Addr"] = $"127.0.0.1:{_ports[0]}",
            ["Waverless:Nodes:1:Spec:0"] = "master",
            ["Waverless:Nodes:1:Spec:1"] = "meta",
            ["Waverless:Nodes:2:Addr"] = $"127.0.0.1:{_ports[1]}",
            ["Waverless:Nodes:2:Spec:0"] = "worker",
            ["Waverless:Nodes:3:Addr"] = $"127.0.0.1:{_ports[2]}",
            ["Waverless:Nodes:3:Spec:0"] = "worker",
            ["Waverless:Nodes:3:Tags:0"] = "large",
        };

    public void Dispose() => _certificates.Delete(recursive: true);

    private static bool IsFree(int port)
    {
        using var tcp = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using var udp = new Socket(SocketType.Dgram, ProtocolType.Udp);
        try
        {
            tcp.Bind(new IPEndPoint(IPAddress.Loopback, port));
            udp.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
