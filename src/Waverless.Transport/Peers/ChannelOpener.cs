using System.Security.Authentication;
using System.Security.Cryptography;
using Waverless.Messaging;
using Waverless.Transport.Protocol;
using Waverless.Transport.Protocol.Protos;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Peers;

/// <summary>Opens the channels of one link, including their handshakes. Thread-safe.</summary>
internal sealed class ChannelOpener(
    TransportNode node,
    NodeAddress to,
    IWireLink wire,
    CancellationToken ended
)
{
    private readonly ulong _number = BitConverter.ToUInt64(
        RandomNumberGenerator.GetBytes(sizeof(ulong))
    );
    private bool _hasOpened;

    /// <summary>The value of <see cref="Hello.Generation"/> for further channels.</summary>
    public ulong Generation { get; set; }

    public async Task<(WireChannel, Welcome)> OpenAsync(
        Purpose purpose,
        ushort kind,
        CancellationToken ct
    )
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(ct, ended);
        patience.CancelAfter(node.Limits.HandshakeTimeout);
        WireChannel? channel = null;
        try
        {
            channel = await wire.OpenAsync(patience.Token);
            channel.Traffic = node.Traffic;
            await Handshake.CheckRegisteredAsync(channel, node, patience.Token);
            var hello = new Hello
            {
                VersionMin = ProtocolVersion.Supported.Min,
                VersionMax = ProtocolVersion.Supported.Max,
                Cluster = node.Cluster,
                Node = node.Id.Value,
                ExpectedNode = to.Id.Value,
                Boot = node.BootId,
                Link = _number,
                Generation = Generation,
                Purpose = purpose,
                StreamKind = kind,
                MessageBytesMax = (uint)node.Limits.MessageBytesMax,
            };
            var welcome = await Handshake.OpenAsync(channel, hello, patience.Token);
            _hasOpened = true;
            return (channel, welcome);
        }
        catch (Exception e)
        {
            channel?.Abort(TransportErrorCode.Unreachable);
            throw e switch
            {
                OperationCanceledException when !ct.IsCancellationRequested => new WireException(
                    TransportErrorCode.Unreachable,
                    $"no response within {node.Limits.HandshakeTimeout.TotalSeconds} s",
                    e
                ),
                AuthenticationException => new WireException(
                    TransportErrorCode.NotTrusted,
                    e.Message,
                    e
                ),
                // The remote node checks this node's certificate after this side has completed the
                // TLS handshake. A rejected certificate therefore looks like a lost connection.
                _ when !_hasOpened && IsConnectionLost(e) => new WireException(
                    TransportErrorCode.NotTrusted,
                    "the node closed the connection without a reply: it does not trust this "
                        + $"node's certificate, or it is stopping ({e.Message})",
                    e
                ),
                WireException { Code: TransportErrorCode.ConnectionLost } => new WireException(
                    TransportErrorCode.Unreachable,
                    e.Message,
                    e
                ),
                WireException or OperationCanceledException => e,
                _ => new WireException(TransportErrorCode.Unreachable, e.Message, e),
            };
        }
    }

    private static bool IsConnectionLost(Exception e) =>
        e is WireException { Code: TransportErrorCode.ConnectionLost }
        || (e is IOException and not WireException);
}
