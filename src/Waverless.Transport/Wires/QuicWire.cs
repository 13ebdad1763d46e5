using System.Net;
using System.Net.Quic;
using System.Runtime.Versioning;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.Logging;
using Waverless.Messaging;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Identity;

namespace Waverless.Transport.Wires;

/// <summary>
/// Connects nodes over QUIC, with one connection per direction and one stream per channel.
/// </summary>
[SupportedOSPlatform("linux")]
[SupportedOSPlatform("macos")]
[SupportedOSPlatform("windows")]
internal sealed class QuicWire(TransportOptions options) : IWire
{
    /// <summary>
    /// Number of QUIC streams per connection for requests and one-way messages, in addition to
    /// <see cref="TransportLimits.PeerStreamsMax"/>.
    /// </summary>
    private const int OtherStreams = 128;

    /// <summary>Number of bytes that a stream can send before the other node must read.</summary>
    private const int StreamWindow = 512 * 1024;
    private const int ConnectionWindow = 16 * 1024 * 1024;

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly HashSet<QuicConnection> _accepted = [];
    private QuicListener? _listener;
    private Task _accepting = Task.CompletedTask;

    public string Name => "quic";

    public async ValueTask<int> ListenAsync(Action<WireChannel> accept, CancellationToken ct)
    {
        var listening = new QuicListenerOptions
        {
            ListenEndPoint = options.Listen,
            // The QUIC listener's backlog includes connections whose handshake has not completed.
            ListenBacklog = options.Limits.HandshakesMax,
            ApplicationProtocols = [TlsRules.Protocol],
            ConnectionOptionsCallback = (_, _, _) => ValueTask.FromResult(ForServer()),
        };
        try
        {
            _listener = await QuicListener.ListenAsync(listening, ct);
        }
        catch (Exception e) when (e is QuicException or System.Net.Sockets.SocketException)
        {
            throw new IOException($"Cannot listen on {options.Listen} (UDP): {e.Message}", e);
        }

        _accepting = AcceptAllAsync(_listener, accept);
        return _listener.LocalEndPoint.Port;
    }

    public async ValueTask<IWireLink> DialAsync(NodeAddress to, CancellationToken ct)
    {
        var verdict = new CertificateResult();
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct);
        patience.CancelAfter(options.Limits.HandshakeTimeout);
        try
        {
            var connection = await ConnectAsync(ForClient(to, verdict), patience.Token);
            return new QuicLink(connection, to.Id, verdict.Certificate);
        }
        catch (Exception e) when (verdict.RejectionReason is { } reason)
        {
            throw new WireException(TransportErrorCode.NotTrusted, reason, e);
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            var seconds = options.Limits.HandshakeTimeout.TotalSeconds;
            throw new WireException(
                TransportErrorCode.Unreachable,
                $"no reply within {seconds} s",
                e
            );
        }
        catch (Exception e)
            when (e
                    is QuicException
                        or AuthenticationException
                        or System.Net.Sockets.SocketException
            )
        {
            throw QuicErrors.ConnectFailure(e);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        QuicConnection[] accepted;
        lock (_gate)
        {
            accepted = [.. _accepted];
        }

        foreach (var connection in accepted)
        {
            QuicLink.Close(connection, TransportErrorCode.Stopped);
        }

        if (_listener is { } listener)
        {
            await listener.DisposeAsync();
        }

        await _accepting;
        _stop.Dispose();
    }

    /// <summary>
    /// Connects, and returns as soon as the token is cancelled. The library first closes the unfinished
    /// connection, which takes seconds if packets are dropped.
    /// </summary>
    private static async Task<QuicConnection> ConnectAsync(
        QuicClientConnectionOptions client,
        CancellationToken ct
    )
    {
        var connecting = QuicConnection.ConnectAsync(client, ct).AsTask();
        try
        {
            return await connecting.WaitAsync(ct);
        }
        catch (OperationCanceledException)
        {
            _ = CloseLateAsync();
            throw;
        }

        async Task CloseLateAsync()
        {
            await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (connecting.IsCompletedSuccessfully)
            {
                QuicLink.Close(await connecting, TransportErrorCode.Cancelled);
            }
        }
    }

    private async Task AcceptAllAsync(QuicListener listener, Action<WireChannel> accept)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                var connection = await listener.AcceptConnectionAsync(_stop.Token);
                _ = AcceptStreamsAsync(connection, accept);
            }
            catch (Exception) when (_stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                // The accept call reports the failed handshake of a single connection. Keep listening.
                var level = QuicErrors.IsInterruption(e) ? LogLevel.Debug : LogLevel.Warning;
                Log.Refused(options.Logger, level, "an unknown node", e.Message);
            }
        }
    }

    private async Task AcceptStreamsAsync(QuicConnection connection, Action<WireChannel> accept)
    {
        if (
            connection.RemoteCertificate is not X509Certificate2 certificate
            || CertificateNames.NodeOf(certificate) is not { } name
            || !TryAdd(connection)
        )
        {
            QuicLink.Close(connection, TransportErrorCode.NotTrusted);
            return;
        }

        try
        {
            while (true)
            {
                var stream = await connection.AcceptInboundStreamAsync(_stop.Token);
                accept(new QuicChannel(stream, name.Node) { Certificate = certificate });
            }
        }
        catch (Exception e)
            when (e
                    is QuicException
                        or AuthenticationException
                        or OperationCanceledException
                        or ObjectDisposedException
            )
        {
            // Ignore the error. The connection has ended, and its channels report the reason.
        }

        lock (_gate)
        {
            _accepted.Remove(connection);
        }

        QuicLink.Close(connection, TransportErrorCode.Stopped);
    }

    private bool TryAdd(QuicConnection connection)
    {
        lock (_gate)
        {
            return !_stop.IsCancellationRequested && _accepted.Add(connection);
        }
    }

    private QuicServerConnectionOptions ForServer() =>
        new()
        {
            DefaultStreamErrorCode = QuicErrors.Number(TransportErrorCode.Cancelled),
            DefaultCloseErrorCode = QuicErrors.Number(TransportErrorCode.Stopped),
            IdleTimeout = options.Limits.DeadAfter * 4,
            HandshakeTimeout = options.Limits.HandshakeTimeout,
            MaxInboundBidirectionalStreams = options.Limits.PeerStreamsMax + OtherStreams,
            MaxInboundUnidirectionalStreams = 0,
            InitialReceiveWindowSizes = Windows(),
            ServerAuthenticationOptions = TlsRules.ForServer(
                options.Identity.Current,
                options.Time,
                new CertificateResult()
            ),
        };

    private QuicClientConnectionOptions ForClient(NodeAddress to, CertificateResult verdict) =>
        new()
        {
            // QUIC tries only the first address of a name, and a node named localhost listens on IPv4.
            RemoteEndPoint =
                IPAddress.TryParse(to.Host, out var address) ? new IPEndPoint(address, to.Port)
                : to.Host == "localhost" ? new IPEndPoint(IPAddress.Loopback, to.Port)
                : new DnsEndPoint(to.Host, to.Port),
            DefaultStreamErrorCode = QuicErrors.Number(TransportErrorCode.Cancelled),
            DefaultCloseErrorCode = QuicErrors.Number(TransportErrorCode.Stopped),
            IdleTimeout = options.Limits.DeadAfter * 4,
            KeepAliveInterval = options.Limits.PingInterval,
            HandshakeTimeout = options.Limits.HandshakeTimeout,
            MaxInboundBidirectionalStreams = 0,
            MaxInboundUnidirectionalStreams = 0,
            InitialReceiveWindowSizes = Windows(),
            ClientAuthenticationOptions = TlsRules.ForClient(
                options.Identity.Current,
                to.Id,
                options.Time,
                verdict
            ),
        };

    private static QuicReceiveWindowSizes Windows() =>
        new()
        {
            Connection = ConnectionWindow,
            LocallyInitiatedBidirectionalStream = StreamWindow,
            RemotelyInitiatedBidirectionalStream = StreamWindow,
            UnidirectionalStream = StreamWindow,
        };
}
