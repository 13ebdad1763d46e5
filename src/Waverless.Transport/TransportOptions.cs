using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Transport.Identity;
using Waverless.Transport.Wires;

namespace Waverless.Transport;

/// <summary>Options for the communication of a node with other nodes.</summary>
internal sealed record TransportOptions
{
    /// <summary>
    /// Identity of the node. It is read for each new connection, so its certificate can be renewed.
    /// </summary>
    public required INodeIdentitySource Identity { get; init; }

    /// <summary>Address to listen on.</summary>
    /// <value>Default: a free port on the loopback address.</value>
    public IPEndPoint Listen { get; init; } = new(IPAddress.Loopback, 0);

    /// <summary>Host name or address that other nodes use to reach this node.</summary>
    /// <value>Default: the address of <see cref="Listen"/>.</value>
    public string? AdvertisedHost { get; init; }

    /// <summary>Protocol for the communication between nodes.</summary>
    /// <value>Default: QUIC to each node that can be reached over QUIC, otherwise TCP.</value>
    public TransportKind Kind { get; init; }

    /// <summary>Limits of the transport.</summary>
    public TransportLimits Limits { get; init; } = new();

    /// <summary>Clock for timeouts and backoff.</summary>
    /// <value>Default: the system clock.</value>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Factory for the meter <c>Waverless.Transport</c>.</summary>
    /// <value>Default: null, which disables the metrics.</value>
    public IMeterFactory? Meters { get; init; }

    /// <summary>Logger for opened, lost and rejected connections.</summary>
    /// <value>Default: no logging.</value>
    public ILogger Logger { get; init; } = NullLogger.Instance;

    /// <summary>Versions of TLS for connections over TCP.</summary>
    internal TlsPolicy Tls { get; init; } = TlsPolicy.Default;

    /// <summary>Holds the port of <see cref="Listen"/>. Disposed right before the port is bound.</summary>
    internal IDisposable? PortReservation { get; init; }
}
