using System.Collections.Immutable;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Waverless.Cluster;
using Waverless.Transport.Diagnostics;
using Waverless.Transport.Identity;
using Waverless.Transport.Protocol.Protos;
using Waverless.Transport.Wires;

namespace Waverless.Transport.Joining;

/// <summary>
/// Accepts join requests on a separate TCP port with TLS. Each request needs a one-time token.
/// An unknown token gets no response. An expired or used token gets an error response. Thread-safe.
/// </summary>
internal sealed class JoinEndpoint : IAsyncDisposable
{
    /// <summary>
    /// Maximum number of join requests that are processed at the same time. Further requests wait.
    /// </summary>
    public const int JoinsMax = 16;

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _joins = new(JoinsMax);
    private readonly TlsPolicy _policy;
    private readonly INodeIdentitySource _identity;
    private readonly ClusterAuthority _authority;
    private readonly IJoinTokenStore _tokens;
    private readonly Func<ImmutableArray<JoinedNode>> _nodes;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly TcpListener _listener;
    private readonly Task _accepting;

    /// <summary>Creates the endpoint and starts listening for join requests.</summary>
    /// <param name="listen">Address to listen on.</param>
    /// <param name="identity">Identity of this node.</param>
    /// <param name="authority">
    /// Authority that signs the certificates. The caller must dispose it.
    /// </param>
    /// <param name="tokens">Store of the issued tokens.</param>
    /// <param name="nodes">
    /// Returns the cluster nodes to include in responses, at most
    /// <see cref="JoinedNode.CountMax"/>. Null for none.
    /// </param>
    /// <param name="time">Clock for the expiry of tokens. Null for the system clock.</param>
    /// <param name="logger">Logger for accepted and rejected requests. Null for no logging.</param>
    /// <exception cref="SocketException">The address cannot be used.</exception>
    public JoinEndpoint(
        IPEndPoint listen,
        INodeIdentitySource identity,
        ClusterAuthority authority,
        IJoinTokenStore tokens,
        Func<ImmutableArray<JoinedNode>>? nodes = null,
        TimeProvider? time = null,
        ILogger? logger = null
    )
        : this(TlsPolicy.Default, listen, identity, authority, tokens, nodes, time, logger) { }

    /// <summary>Creates an endpoint with the given versions of TLS.</summary>
    internal JoinEndpoint(
        TlsPolicy policy,
        IPEndPoint listen,
        INodeIdentitySource identity,
        ClusterAuthority authority,
        IJoinTokenStore tokens,
        Func<ImmutableArray<JoinedNode>>? nodes = null,
        TimeProvider? time = null,
        ILogger? logger = null
    )
    {
        ArgumentNullException.ThrowIfNull(listen);
        (_policy, _identity, _authority, _tokens) = (policy, identity, authority, tokens);
        _nodes = nodes ?? (static () => []);
        (_time, _logger) = (time ?? TimeProvider.System, logger ?? NullLogger.Instance);
        _listener = new TcpListener(listen);
        if (listen.Address.Equals(IPAddress.IPv6Any))
        {
            _listener.Server.DualMode = true;
        }

        _listener.Start();
        _accepting = AcceptAsync();
    }

    /// <summary>Address on which the endpoint listens.</summary>
    public IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

    /// <summary>Issues a token for a node.</summary>
    /// <param name="node">Id that the joining node will get.</param>
    /// <param name="validity">Time after which the token expires.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="JoinException">The maximum number of tokens has been issued.</exception>
    public async Task<JoinToken> IssueAsync(
        NodeId node,
        TimeSpan validity,
        CancellationToken ct = default
    )
    {
        ArgumentOutOfRangeException.ThrowIfZero(node.Value);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(validity, TimeSpan.Zero);
        var token = JoinToken.Create(node, _authority.Certificate.RawData);
        var kept = new JoinTokenRecord(token.Id, node, token.Key, _time.GetUtcNow() + validity);
        return await _tokens.TryAddAsync(kept, ct)
            ? token
            : throw new JoinException(
                JoinError.TooManyTokens,
                "Too many join tokens are in use. Try again after some have expired."
            );
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting;
    }

    private async Task AcceptAsync()
    {
        try
        {
            while (true)
            {
                await _joins.WaitAsync(_stop.Token);
                _ = ServeAsync(await _listener.AcceptTcpClientAsync(_stop.Token));
            }
        }
        catch (Exception e)
            when (e is OperationCanceledException or ObjectDisposedException or SocketException)
        {
            if (!_stop.IsCancellationRequested)
            {
                Log.NotAccepted(_logger, e.Message);
            }
        }
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        patience.CancelAfter(RequestTimeout);
        try
        {
            using (client)
            {
                await using var tls = new SslStream(client.GetStream());
                var identity = _identity.Current;
                var options = new SslServerAuthenticationOptions
                {
                    ApplicationProtocols = [JoinMessages.Protocol],
                    ServerCertificateContext = identity.Context,
                };
                await _policy.AcceptAsync(tls, options, patience.Token);
                var request = await JoinMessages.ReadAsync(tls, JoinRequest.Parser, patience.Token);
                var response = await HandleRequestAsync(request, identity, patience.Token);
                await JoinMessages.WriteAsync(tls, response, patience.Token);
                await tls.ShutdownAsync();
            }
        }
        catch (Exception e)
            when (e
                    is IOException
                        or AuthenticationException
                        or SocketException
                        or CryptographicException
                        or OperationCanceledException
                        or ObjectDisposedException
            )
        {
            Log.JoinRefused(_logger, e.Message);
        }
        finally
        {
            _joins.Release();
        }
    }

    /// <summary>Checks a join request and returns the response to it.</summary>
    /// <exception cref="JoinException">
    /// The client has no valid token and must get no response.
    /// </exception>
    private async Task<JoinResponse> HandleRequestAsync(
        JoinRequest request,
        NodeIdentity identity,
        CancellationToken ct
    )
    {
        var signing = request.SigningRequest.ToByteArray();
        var token = await _tokens.FindAsync(request.Token, ct);
        var expected = JoinMessages.ComputeProof(
            token?.Key.ToArray() ?? RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes),
            identity.Certificate.RawData,
            signing
        );
        if (!CryptographicOperations.FixedTimeEquals(expected, request.Proof.Span) || token is null)
        {
            throw new JoinException(
                JoinError.WrongToken,
                "The token is unknown, or the client does not have its secret."
            );
        }

        if (token.ExpiresAt <= _time.GetUtcNow())
        {
            return Reject(token, JoinRefusal.Expired);
        }

        var key = NodeKeys.ReadSigningRequest(signing);
        var user = Convert.ToHexStringLower(SHA256.HashData(key.ExportSubjectPublicKeyInfo()));
        if (!await _tokens.TryTakeAsync(token.Id, user, ct))
        {
            return Reject(token, JoinRefusal.Used);
        }

        using var certificate = _authority.Sign(identity.Cluster, token.Node, key);
        Log.Joined(_logger, token.Node, token.Id);
        var response = new JoinResponse
        {
            Certificate = ByteString.CopyFrom(certificate.RawData),
            Authority = ByteString.CopyFrom(_authority.Certificate.RawData),
        };
        response.Nodes.AddRange(_nodes().Take(JoinedNode.CountMax).Select(node => node.ToWire()));
        return response;
    }

    private JoinResponse Reject(JoinTokenRecord token, JoinRefusal reason)
    {
        Log.JoinRefused(_logger, $"the token {token.Id} for node {token.Node} is {reason}");
        return new JoinResponse { Refusal = reason };
    }
}
