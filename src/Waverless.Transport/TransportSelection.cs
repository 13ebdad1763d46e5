using System.Net.Quic;
using System.Runtime.Versioning;
using Waverless.Transport.Peers;
using Waverless.Transport.Wires;

namespace Waverless.Transport;

/// <summary>Selects the protocols that a node uses.</summary>
internal static class TransportSelection
{
    /// <summary>Returns the selected protocols and the reason for the selection.</summary>
    /// <exception cref="PlatformNotSupportedException">
    /// QUIC is required but not available.
    /// </exception>
    public static WireSet Choose(TransportOptions options)
    {
        if (options.Kind == TransportKind.Tcp)
        {
            return new(options, ProtocolChoice.OnlyTcp, Tcp);
        }

        // The platform checks are redundant at run time, but the platform analyzer requires them.
        if (
            (OperatingSystem.IsLinux() || OperatingSystem.IsWindows() || OperatingSystem.IsMacOS())
            && QuicListener.IsSupported
        )
        {
            return options.Kind == TransportKind.Quic
                ? new(options, ProtocolChoice.OnlyQuic, Quic)
                : new(options, ProtocolChoice.Preferred, Quic, Tcp);
        }

        if (options.Kind == TransportKind.Quic)
        {
            throw new PlatformNotSupportedException(NoQuicMessage);
        }

        return new(options, ProtocolChoice.Unavailable, Tcp);
    }

    /// <summary>Returns the text that the log shows when the node starts listening.</summary>
    public static string Explain(ProtocolChoice choice) =>
        choice == ProtocolChoice.Unavailable
            ? NoQuicMessage + " TCP with TLS is used."
            : choice.Text;

    private static TcpWire Tcp(TransportOptions options) => new(options);

    [SupportedOSPlatform("linux")]
    [SupportedOSPlatform("macos")]
    [SupportedOSPlatform("windows")]
    private static QuicWire Quic(TransportOptions options) => new(options);

    private const string NoQuicMessage =
        "QUIC is not available: libmsquic or TLS 1.3 is missing, libmsquic is too old, or IPv6 sockets "
        + "are disabled (Linux: install the package libmsquic from packages.microsoft.com; "
        + "Alpine: apk add libmsquic; "
        + "macOS: brew install libmsquic; Windows: 11 or Server 2022).";
}
