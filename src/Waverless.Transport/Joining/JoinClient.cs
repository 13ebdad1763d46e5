using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Waverless.Transport.Identity;
using Waverless.Transport.Protocol.Protos;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Joining;

/// <summary>Joins a cluster with a one-time token.</summary>
internal static class JoinClient
{
    /// <summary>Joins a cluster and obtains a certificate for the node's public key.</summary>
    /// <remarks>
    /// The private key and the token's secret are never sent. The response must come from the cluster
    /// that issued the token. You can retry an interrupted join with the same token and key until the
    /// token expires.
    /// </remarks>
    /// <param name="host">Host of a node that accepts join requests.</param>
    /// <param name="port">Port for join requests on this host.</param>
    /// <param name="token">Token for the node. After use, it works only with the same key.</param>
    /// <param name="key">Key of the node, on the curve P-256. Null for a new key.</param>
    /// <param name="time">Clock for validity periods. Null for the system clock.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="JoinException">
    /// The cluster cannot be reached or rejected the request.
    /// </exception>
    public static Task<JoinedCluster> JoinAsync(
        string host,
        int port,
        JoinToken token,
        ECDsa? key = null,
        TimeProvider? time = null,
        CancellationToken ct = default
    ) => JoinAsync(TlsPolicy.Default, host, port, token, key, time, ct);

    /// <summary>Joins a cluster with the given versions of TLS.</summary>
    internal static async Task<JoinedCluster> JoinAsync(
        TlsPolicy policy,
        string host,
        int port,
        JoinToken token,
        ECDsa? key,
        TimeProvider? time,
        CancellationToken ct
    )
    {
        ArgumentNullException.ThrowIfNull(token);
        using var made = key is null ? NodeKeys.Create() : null;
        key ??= made!;
        var isHeard = false;
        try
        {
            using var client = new TcpClient();
            await client.ConnectAsync(host, port, ct);
            byte[] server = [];
            await using var tls = new SslStream(client.GetStream());
            await policy.ConnectAsync(
                tls,
                new SslClientAuthenticationOptions
                {
                    TargetHost = "join",
                    ApplicationProtocols = [JoinMessages.Protocol],
                    // Accept any server certificate for now, because the cluster's certificate
                    // authority is not known yet. Check() later verifies that the token's cluster
                    // signed the certificate. A fake server cannot relay the request, because the
                    // request's proof is bound to the server's certificate.
                    RemoteCertificateValidationCallback = (_, certificate, _, _) =>
                        (server = certificate?.GetRawCertData() ?? []).Length > 0,
                },
                ct
            );
            isHeard = true;
            var signing = NodeKeys.CreateSigningRequest(key);
            var sent = new JoinRequest
            {
                Token = token.Id,
                SigningRequest = ByteString.CopyFrom(signing),
                Proof = ByteString.CopyFrom(JoinMessages.ComputeProof(token.Key, server, signing)),
            };
            await JoinMessages.WriteAsync(tls, sent, ct);
            var response = await JoinMessages.ReadAsync(tls, JoinResponse.Parser, ct);
            var identity = Check(response, token, key, server, time ?? TimeProvider.System);
            return new JoinedCluster(identity, JoinedNode.FromWire(response.Nodes));
        }
        catch (Exception e)
            when (e
                    is (IOException and not JoinException)
                        or SocketException
                        or AuthenticationException
                        or CryptographicException
                        or ArgumentException
            )
        {
            throw isHeard
                ? new JoinException(
                    JoinError.WrongToken,
                    $"{host}:{port} did not accept the token for node {token.Node}. The token is wrong, "
                        + "belongs to another cluster, or expired long ago. If the node at this address "
                        + $"has just stopped, the token is still valid; try again ({e.Message}).",
                    e
                )
                : new JoinException(
                    JoinError.Unreachable,
                    e is AuthenticationException
                        ? $"No secure connection to {host}:{port}: {e.Message.TrimEnd('.')}."
                        : $"No node accepts join requests at {host}:{port} ({e.Message}).",
                    e
                );
        }
    }

    private static NodeIdentity Check(
        JoinResponse response,
        JoinToken token,
        ECDsa key,
        byte[] server,
        TimeProvider time
    )
    {
        if (response.Refusal != JoinRefusal.None)
        {
            var isUsed = response.Refusal == JoinRefusal.Used;
            throw new JoinException(
                isUsed ? JoinError.UsedToken : JoinError.ExpiredToken,
                $"The token for node {token.Node} "
                    + (isUsed ? "was already used" : "has expired")
                    + ". Create a new token."
            );
        }

        var authority = response.Authority.ToByteArray();
        if (!SHA256.HashData(authority).AsSpan().SequenceEqual(token.AuthorityFingerprint.Span))
        {
            throw new JoinException(
                JoinError.NotTrusted,
                "The response came from a different cluster than the one that issued the token."
            );
        }

        var identity = new NodeIdentity(
            NodeKeys.Attach(response.Certificate.Span, key),
            X509CertificateLoader.LoadCertificate(authority)
        );
        using var peer = X509CertificateLoader.LoadCertificate(server);
        var now = time.GetUtcNow();
        var isTrusted = CertificateCheck.Validate(
            peer,
            identity,
            isServer: true,
            now,
            out var reason
        );
        if (isTrusted is null)
        {
            throw new JoinException(
                JoinError.NotTrusted,
                $"The response did not come from a node of the cluster: {reason}."
            );
        }

        return identity.Node == token.Node
            ? identity
            : throw new JoinException(
                JoinError.NotTrusted,
                $"The cluster issued a certificate for node {identity.Node}, but the token is for "
                    + $"node {token.Node}. Create a new token."
            );
    }
}
