using System.Net;
using System.Security.Cryptography;
using Waverless.Cluster;
using Waverless.Contracts.Messaging;
using Waverless.Messaging;
using Waverless.Transport.Contracts;
using Waverless.Transport.Identity;

namespace Waverless.Transport.Joining;

public sealed class JoinTests : IAsyncDisposable
{
    private static readonly NodeId Three = new(3);

    private readonly ClusterAuthority _authority = ClusterAuthority.Create(WirePlace.Cluster);
    private readonly SetTime _time = new();
    private readonly NodeIdentity _master;
    private readonly JoinEndpoint _endpoint;

    public JoinTests()
    {
        _master = _authority.Issue(WirePlace.Cluster, new(1));
        _endpoint = Open(_master, _authority);
    }

    public async ValueTask DisposeAsync()
    {
        await _endpoint.DisposeAsync();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_node_that_joined_is_trusted_by_the_others()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        var identity = await JoinAsync(token.ToString());
        Assert.Equal((WirePlace.Cluster, Three), (identity.Cluster, identity.Node));

        await using var one = Make(_master);
        await using var three = Make(identity);
        await one.ListenAsync(new TestHandler(), default);
        using var reply = await three.SendAsync(
            one.Local,
            new TransportMessage(1, Bytes.Of(5)),
            default
        );
        Assert.Equal(5, Bytes.Number(reply.Body));
    }

    [Fact]
    public async Task A_used_token_is_rejected()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        await JoinAsync(token.ToString());
        await RefusedAsync(JoinError.UsedToken, () => JoinAsync(token.ToString()));
    }

    [Fact]
    public async Task A_token_can_be_reused_only_with_the_same_key_and_before_expiry()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var port = _endpoint.Address.Port;
        var first = await JoinClient.JoinAsync("127.0.0.1", port, token, key);
        var second = await JoinClient.JoinAsync("127.0.0.1", port, token, key);
        Assert.Equal((Three, Three), (first.Identity.Node, second.Identity.Node));
        await RefusedAsync(JoinError.UsedToken, () => JoinAsync(token.ToString()));

        _time.Offset = TimeSpan.FromHours(2);
        await RefusedAsync(
            JoinError.ExpiredToken,
            () => JoinClient.JoinAsync("127.0.0.1", port, token, key)
        );
    }

    [Fact]
    public async Task Exactly_one_of_several_concurrent_joins_with_the_same_token_succeeds()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        var joins = Enumerable.Range(0, 8).Select(_ => TryJoinAsync(token.ToString()));
        Assert.Single(await Task.WhenAll(joins), identity => identity is not null);
    }

    [Fact]
    public async Task An_expired_token_is_refused()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromMinutes(5));
        _time.Offset = TimeSpan.FromMinutes(6);
        await RefusedAsync(JoinError.ExpiredToken, () => JoinAsync(token.ToString()));
    }

    [Fact]
    public async Task A_wrong_secret_is_refused_and_does_not_use_the_token_up()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        var other = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        var parts = token.ToString().Split('.');
        parts[3] = other.ToString().Split('.')[3];
        await RefusedAsync(JoinError.WrongToken, () => JoinAsync(string.Join('.', parts)));
        await JoinAsync(token.ToString());
    }

    [Fact]
    public async Task A_server_of_another_authority_is_not_trusted_and_the_token_stays_valid()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        using var evil = ClusterAuthority.Create(WirePlace.Cluster);
        var store = new MemoryJoinTokenStore(_time);
        // The fake server even knows the token, but its signature is not that of the cluster.
        await store.TryAddAsync(new(token.Id, Three, token.Key, DateTimeOffset.MaxValue), default);
        await using var fake = Open(evil.Issue(WirePlace.Cluster, new(1)), evil, store);
        await RefusedAsync(
            JoinError.NotTrusted,
            () => JoinClient.JoinAsync("127.0.0.1", fake.Address.Port, token)
        );
        await JoinAsync(token.ToString());
    }

    [Fact]
    public async Task A_certificate_for_another_node_is_rejected_with_both_nodes_named()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        var store = new MemoryJoinTokenStore(_time);
        await store.TryAddAsync(new(token.Id, new(4), token.Key, DateTimeOffset.MaxValue), default);
        await using var other = Open(_master, _authority, store);
        var rejected = await Assert.ThrowsAsync<JoinException>(() =>
            JoinClient.JoinAsync("127.0.0.1", other.Address.Port, token)
        );
        Assert.Equal(JoinError.NotTrusted, rejected.Error);
        Assert.Equal(
            "The cluster issued a certificate for node 4, but the token is for node 3. "
                + "Create a new token.",
            rejected.Message
        );
    }

    [Fact]
    public async Task Issuing_more_than_TokensMax_tokens_fails_until_some_expire()
    {
        for (var index = 0; index < MemoryJoinTokenStore.TokensMax; index++)
        {
            await _endpoint.IssueAsync(Three, TimeSpan.FromMinutes(1));
        }

        await RefusedAsync(
            JoinError.TooManyTokens,
            () => _endpoint.IssueAsync(Three, TimeSpan.FromMinutes(1))
        );
        _time.Offset = TimeSpan.FromMinutes(2);
        await _endpoint.IssueAsync(Three, TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_join_returns_the_nodes_of_the_cluster()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        var node = Assert.Single((await JoinWholeAsync(token.ToString())).Nodes);
        Assert.Equal(new(new(1), "10.0.0.1", 2500), node.Address);
        Assert.Equal((NodeRoles.Meta | NodeRoles.Worker, 2), (node.Roles, node.Weight));
    }

    [Fact]
    public async Task A_token_stays_valid_after_a_join_to_an_unreachable_endpoint()
    {
        var token = await _endpoint.IssueAsync(Three, TimeSpan.FromHours(1));
        await using (var gone = Open(_master, _authority))
        {
            await gone.DisposeAsync();
            await RefusedAsync(
                JoinError.Unreachable,
                () => JoinClient.JoinAsync("127.0.0.1", gone.Address.Port, token)
            );
        }

        await JoinAsync(token.ToString());
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("wvl1.a.1.b.c")]
    [InlineData("wvl2.a.1.b.c")]
    [InlineData("....")]
    public void TryParse_returns_null_for_an_invalid_token(string? text) =>
        Assert.Null(JoinToken.TryParse(text));

    private static async Task RefusedAsync(JoinError error, Func<Task> join) =>
        Assert.Equal(error, (await Assert.ThrowsAsync<JoinException>(join)).Error);

    private static ITransport Make(NodeIdentity identity) =>
        ClusterTransport.Create(
            new TransportOptions
            {
                Identity = identity,
                Kind = TransportKind.Tcp,
                Limits = WirePlace.TestLimits,
            }
        );

    private JoinEndpoint Open(
        NodeIdentity identity,
        ClusterAuthority authority,
        IJoinTokenStore? store = null
    ) =>
        new(
            new IPEndPoint(IPAddress.Loopback, 0),
            identity,
            authority,
            store ?? new MemoryJoinTokenStore(_time),
            () => [new(new(new(1), "10.0.0.1", 2500), NodeRoles.Meta | NodeRoles.Worker, 2)],
            _time
        );

    private async Task<NodeIdentity> JoinAsync(string token) =>
        (await JoinWholeAsync(token)).Identity;

    private Task<JoinedCluster> JoinWholeAsync(string token) =>
        JoinClient.JoinAsync("127.0.0.1", _endpoint.Address.Port, JoinToken.TryParse(token)!);

    private async Task<NodeIdentity?> TryJoinAsync(string token)
    {
        try
        {
            return await JoinAsync(token);
        }
        catch (JoinException)
        {
            return null;
        }
    }

    private sealed class SetTime : TimeProvider
    {
        public TimeSpan Offset { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Offset;
    }
}
