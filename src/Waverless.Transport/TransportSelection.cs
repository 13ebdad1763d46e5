using System.Net.Quic;
using Waverless.Transport.Wires;

namespace Waverless.Transport;

/// <summary>Selects the protocol that a node uses.</summary>
internal static class TransportSelection
{
    /// <summary>Returns the selected protocol and the reason for the selection.</summary>
    /// <exception cref="PlatformNotSupportedException">
    /// QUIC is required but not available.
    /// </exception>
    public static (IWire Wire, string Reason) Choose(TransportOptions options)
    {
        if (options.Kind == TransportKind.Tcp)
        {
            return (new TcpWire(options), "TCP with TLS 1.3 is configured.");
        }

        // The platform checks are redundant at run time, but the platform analyzer requires them.
        if (
            (OperatingSystem.IsLinux() || OperatingSystem.IsWindows() || OperatingSystem.IsMacOS())
            && QuicListener.IsSupported
        )
        {
            return (new QuicWire(options), "QUIC is available.");
        }

        if (options.Kind == TransportKind.Quic)
        {
            throw new PlatformNotSupportedException(NoQuicMessage);
        }

        return (new TcpWire(options), NoQuicMessage + " TCP with TLS 1.3 is used.");
    }

    private const string NoQuicMessage =
        "QUIC is not available: libmsquic or TLS 1.3 is missing "
        + "(Linux: install the package libmsquic from packages.microsoft.com; "
        + "macOS: brew install libmsquic; Windows: 11 or Server 2022).";
}
