using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Waverless.Cluster;
using Waverless.Cluster.Moves;
using Waverless.Concurrency;
using Waverless.Hosting.Cluster;
using Waverless.Kv;
using Waverless.Nodes;
using Waverless.Transport.Identity;
using Waverless.Transport.Joining;

namespace Waverless.Hosting.Joining;

/// <summary>
/// Issues join tokens and accepts new nodes. Requires the private key of the cluster's certificate
/// authority. The join port is opened when the first token is issued, and after a restart if there are
/// unexpired tokens. Thread-safe.
/// </summary>
internal sealed class JoinCoordinator(
    Node node,
    ClusterSetup setup,
    TimeProvider time,
    ILogger<JoinCoordinator> logger
) : IAsyncDisposable
{
    private static readonly TimeSpan LifetimeDefault = TimeSpan.FromHours(1);

    /// <summary>Longest lifetime of a token.</summary>
    public static readonly TimeSpan LifetimeMax = TimeSpan.FromDays(7);

    private static readonly TimeSpan ResumeRetryDelay = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _opening = new(1);
    private readonly CancellationTokenSource _stop = new();
    private ClusterAuthority? _authority;
    private JoinEndpoint? _endpoint;
    private int _disposals;
    private Task _resuming = Task.CompletedTask;

    private MetadataTokens Tokens => new(node.Cluster!.Metadata, time);

    /// <summary>Issues a token with which a new node can join the cluster.</summary>
    /// <exception cref="ClusterChangeException">The token could not be issued.</exception>
    public async Task<JoinInvitation> InviteAsync(TimeSpan? lifetime, CancellationToken ct)
    {
        var validity = lifetime ?? LifetimeDefault;
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(validity, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(validity, LifetimeMax);
        try
        {
            var endpoint = await OpenAsync(ct);
            var joining = await Tokens.NextNodeAsync(await GetMinNodeIdAsync(ct), ct);
            var expires = time.GetUtcNow() + validity;
            var token = await endpoint.IssueAsync(joining, validity, ct);
            var host = setup.Self.Address.Host;
            host = host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host;
            var address = $"{host}:{endpoint.Address.Port}";
            return new JoinInvitation(token.ToString(), address, joining, expires);
        }
        catch (JoinException e)
        {
            throw new ClusterChangeException(ClusterChangeError.TooManyTokens, e.Message, e);
        }
        catch (StorageException e)
        {
            throw new ClusterChangeException(ClusterChangeError.Unavailable, e.Message, e);
        }
    }

    /// <summary>Accepts joins with tokens that were issued before the host was restarted.</summary>
    public void Resume()
    {
        if (node.Cluster is not null && setup.HasAuthority)
        {
            _resuming = ResumeAsync();
            node.Health.Observe(_resuming, "joining hosts");
        }
    }

    public async ValueTask DisposeAsync()
    {
        CallerContext.Leave();
        if (Interlocked.Exchange(ref _disposals, 1) != 0)
        {
            return;
        }

        await _stop.CancelAsync();
        await _resuming;
        if (_endpoint is not null)
        {
            await _endpoint.DisposeAsync();
        }

        _authority?.Dispose();
        _opening.Dispose();
        _stop.Dispose();
    }

    private async Task ResumeAsync()
    {
        // The delay does no harm, because no host can join while the cluster's metadata is unavailable.
        var loop = new BackgroundLoop(time, ResumeRetryDelay, _stop.Token)
        {
            IsTransient = failure => failure is StorageException or OperationCanceledException,
        };
        try
        {
            await loop.RetryAsync(async () =>
            {
                if (await Tokens.AnyAsync(_stop.Token))
                {
                    await OpenAsync(_stop.Token);
                }
            });
        }
        catch (ClusterChangeException e)
        {
            Log.JoinsNotTaken(logger, e.Message);
        }
    }

    private async Task<JoinEndpoint> OpenAsync(CancellationToken ct)
    {
        await _opening.WaitAsync(ct);
        try
        {
            return _endpoint ??= Open();
        }
        finally
        {
            _opening.Release();
        }
    }

    private JoinEndpoint Open()
    {
        _authority ??=
            setup.FindAuthority()
            ?? throw new ClusterChangeException(
                ClusterChangeError.NoAuthority,
                "This node does not have the private key of the cluster's certificate authority "
                    + $"in {setup.AuthorityFile}. Use a node that has the key."
            );
        var port = setup.JoinPort;
        try
        {
            var endpoint = new JoinEndpoint(
                setup.Tls,
                new IPEndPoint(setup.ListenAddress, port),
                setup,
                _authority,
                Tokens,
                Nodes,
                time,
                logger
            );
            Log.JoinsTaken(logger, port);
            return endpoint;
        }
        catch (Exception e) when (e is SocketException or ArgumentOutOfRangeException)
        {
            throw new ClusterChangeException(
                ClusterChangeError.JoinPortTaken,
                $"The node cannot accept joins on port {port}: {e.Message} Set "
                    + "'Waverless:JoinPort' to a free port.",
                e
            );
        }
    }

    /// <summary>
    /// Returns the list of nodes to send to a joining host. The metadata node is always first, even
    /// if it is unavailable. The available nodes follow.
    /// </summary>
    private ImmutableArray<JoinedNode> Nodes() =>
        [
            .. node.Cluster!.AvailableNodes()
                .Take(JoinedNode.CountMax)
                .Select(known => new JoinedNode(known.Address, known.Roles, known.Weight)),
        ];

    private async Task<uint> GetMinNodeIdAsync(CancellationToken ct)
    {
        var cluster = node.Cluster!;
        var members = await new MapStore(cluster.Metadata).MembersAsync(ct);
        return members
                .Select(member => member.Node)
                .Concat(cluster.Members.Current.Members.Select(member => member.Id.Value))
                .Concat(setup.Nodes.Select(known => known.Id.Value))
                .Max() + 1;
    }
}
