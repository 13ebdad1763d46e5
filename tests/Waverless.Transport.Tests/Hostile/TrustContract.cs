using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;
using Waverless.Contracts.Messaging;
using Waverless.Messaging;
using Waverless.Transport.Contracts;
using Waverless.Transport.Identity;

namespace Waverless.Transport.Hostile;

/// <summary>Certificates that nodes accept and reject, for each transport.</summary>
public abstract class TrustContract : TransportContract
{
    private int _served;

    private WirePlace Wire => (WirePlace)Place;

    [Fact]
    public async Task A_certificate_of_another_authority_is_not_trusted()
    {
        using var other = ClusterAuthority.Create(WirePlace.Cluster);
        await AssertRefusedAsync(other.Issue(WirePlace.Cluster, new(1)));
    }

    [Fact]
    public async Task A_foreign_client_that_trusts_the_cluster_is_still_rejected()
    {
        using var other = ClusterAuthority.Create(WirePlace.Cluster);
        var stranger = other.Issue(WirePlace.Cluster, new(1));
        // The client accepts the cluster's certificates, so the rejection must come from the
        // cluster.
        await AssertRefusedAsync(
            new NodeIdentity(stranger.Certificate, Wire.Authority.Certificate)
        );
    }

    [Fact]
    public async Task Another_cluster_of_the_same_authority_is_not_trusted() =>
        await AssertRefusedAsync(Wire.Authority.Issue("other", new(1)));

    [Fact]
    public async Task An_expired_certificate_is_not_trusted() =>
        await AssertRefusedAsync(
            Wire.Authority.Issue(WirePlace.Cluster, new(1), TimeSpan.FromDays(-3))
        );

    [Fact]
    public async Task A_node_with_an_unexpected_id_is_not_trusted()
    {
        var wrong = Two.Local with { Id = new NodeId(3) };
        using var reply = await One.SendAsync(wrong, Message([1]), default);
        Assert.Equal(TransportErrorCode.NotTrusted, Error(reply).Code);
    }

    [Fact]
    public async Task A_server_only_certificate_is_rejected_as_a_client_certificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=server only", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddUri(new NodeUri(WirePlace.Cluster, new(1)).ToUri());
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1")], critical: false)
        );
        using var issuer = X509Certificate2.CreateFromPem(
            Wire.Authority.ExportPem(),
            Wire.Authority.ExportPem()
        );
        var now = DateTimeOffset.UtcNow;
        using var signed = request.Create(issuer, now.AddHours(-1), now.AddHours(1), [1, 2, 3]);
        using var pair = signed.CopyWithPrivateKey(key);
        var loaded = X509CertificateLoader.LoadPkcs12(pair.Export(X509ContentType.Pkcs12), null);
        await AssertRefusedAsync(new NodeIdentity(loaded, Wire.Authority.Certificate));
    }

    [Fact]
    public async Task A_node_whose_clock_is_hours_behind_still_accepts_certificates()
    {
        var behind = new FixedOffset(TimeSpan.FromHours(-20));
        await using var three = Wire.Make(
            Wire.Authority.Issue(WirePlace.Cluster, new(3)),
            WirePlace.TestLimits,
            time: behind
        );
        using var reply = await three.SendAsync(Two.Local, Message([1]), default);
        Assert.Null(reply.Error);
    }

    [Fact]
    public async Task A_renewed_certificate_is_used_by_the_next_connection()
    {
        var source = new ChangingIdentity(
            Wire.Authority.Issue(WirePlace.Cluster, new(3), TimeSpan.FromDays(-3))
        );
        await using var three = Wire.Make(source, WirePlace.TestLimits);
        using (var refused = await three.SendAsync(Two.Local, Message([1]), default))
        {
            Assert.NotNull(refused.Error);
        }

        source.Current = Wire.Authority.Issue(WirePlace.Cluster, new(3));
        using var patience = new CancellationTokenSource(Patience);
        await Eventually.HoldsAsync(async () =>
        {
            using var reply = await three.SendAsync(Two.Local, Message([1]), patience.Token);
            Assert.NotEqual(TransportErrorCode.Cancelled, reply.Error?.Code);
            return reply.Error is null;
        });
    }

    [Fact]
    public async Task A_listening_node_presents_its_renewed_certificate_to_the_next_connection()
    {
        var source = new ChangingIdentity(
            Wire.Authority.Issue(WirePlace.Cluster, new(3), TimeSpan.FromDays(1))
        );
        await using var three = Wire.Make(source, WirePlace.TestLimits);
        await three.ListenAsync(new TestHandler(), default);
        var client = Wire.Authority.Issue(WirePlace.Cluster, new(4));
        foreach (var days in (int[])[0, 2])
        {
            await using var four = Wire.Make(
                client,
                WirePlace.TestLimits,
                time: new FixedOffset(TimeSpan.FromDays(days))
            );
            using var reply = await four.SendAsync(three.Local, Message([1]), default);
            Assert.Null(reply.Error);
            source.Current = Wire.Authority.Issue(WirePlace.Cluster, new(3));
        }
    }

    [Fact]
    public async Task Registered_certificates_are_accepted_after_their_end_date()
    {
        NodeIdentity Expired(uint node) =>
            Wire
                .Authority.Issue(WirePlace.Cluster, new(node), TimeSpan.FromDays(-3))
                .WithRegistry(new FullRegistry());
        await using var three = Wire.Make(Expired(3), WirePlace.TestLimits);
        await using var four = Wire.Make(Expired(4), WirePlace.TestLimits);
        await three.ListenAsync(new TestHandler(), default);
        using var reply = await four.SendAsync(three.Local, Message([1]), default);
        Assert.Null(reply.Error);
    }

    private async Task AssertRefusedAsync(NodeIdentity identity)
    {
        Handler.Request = (_, message, _) =>
        {
            Interlocked.Increment(ref _served);
            return ValueTask.FromResult(Bytes.Reply(message.Body));
        };
        await using var stranger = Wire.Make(identity, WirePlace.TestLimits);
        using var reply = await stranger.SendAsync(Two.Local, Message([1]), default);
        Assert.True(Error(reply).Code == TransportErrorCode.NotTrusted, Error(reply).ToString());
        Assert.Equal(0, _served);
        using var own = await One.SendAsync(Two.Local, Message([1]), default);
        Assert.Null(own.Error);
    }

    private sealed class FullRegistry : IPeerRegistry
    {
        public ValueTask<bool> ContainsAsync(
            NodeId node,
            X509Certificate2 certificate,
            CancellationToken ct
        ) => new(true);
    }

    private sealed class ChangingIdentity(NodeIdentity first) : INodeIdentitySource
    {
        public NodeIdentity Current { get; set; } = first;
    }

    private sealed class FixedOffset(TimeSpan offset) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + offset;
    }
}
