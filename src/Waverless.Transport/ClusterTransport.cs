using Waverless.Messaging;

namespace Waverless.Transport;

/// <summary>Creates the transport of a node.</summary>
internal static class ClusterTransport
{
    /// <summary>
    /// Creates a transport. Call <see cref="ITransport.ListenAsync"/> to start listening. The
    /// transport then logs the selected protocol and the reason for the selection.
    /// </summary>
    /// <param name="options">Identity, address and settings of the node.</param>
    /// <exception cref="PlatformNotSupportedException">
    /// QUIC is required but not available.
    /// </exception>
    public static ITransport Create(TransportOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new WireTransport(options, TransportSelection.Choose(options));
    }
}
