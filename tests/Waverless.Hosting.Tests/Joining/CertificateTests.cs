using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Waverless.Cluster;
using Waverless.Cluster.Messages;
using Waverless.Cluster.Messages.Wire;
using Waverless.Cluster.Moves;
using Waverless.Cluster.Peers;
using Waverless.Hosting.Cluster;
using Waverless.Hosting.Health;
using Waverless.Hosting.Support;
using Waverless.Messaging;
using Waverless.Transport.Identity;

namespace Waverless.Hosting.Joining;

/// <summary>Renewal and expiry of the certificates of running nodes.</summary>
[ExpectsLog(Faults.Peers | Faults.Clock, LogId.CertificateNotRenewed, LogId.CertificateExpires)]
public sealed class CertificateTests : IDisposable
{
    private readonly TempFolder _folder = new();
    private readonly Calendar _time = new();
    private readonly int _port = FreePorts.Find();
    private volatile bool _isMasterOld;

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(365, 242, false, null)]
    [InlineData(365, 244, true, null)]
    [InlineData(365, 336, true, "node 1 expires")]
    [InlineData(365, 366, true, "node 1 expired")]
    [InlineData(8, 4, false, null)]
    [InlineData(8, 6, true, "node 1 expires")]
    [InlineData(9999, 3000, false, null)]
    [InlineData(9999, 3640, false, "the cluster's authority expires")]
    public void The_age_of_a_certificate_decides_about_renewal_and_health(
        int valid,
        int age,
        bool isDue,
        string? expiry
    )
    {
        Requires.Certificates();
        using var authority = ClusterAuthority.Create("test");
        var identity = authority.Issue("test", new(1), TimeSpan.FromDays(valid));
        var now = _time.GetUtcNow().AddDays(age);
        Assert.Equal(isDue, CertificateDates.IsRenewalDue(identity, now));
        Assert.Equal(
            expiry,
            CertificateDates
                .FindExpiry(identity, now)
                ?.Split([" of ", " at "], StringSplitOptions.None)[1]
        );
    }

    [FullRunFact]
    public async Task Renewed_nodes_accept_a_new_node_after_their_first_certificates_have_expired()
    {
        await using var master = await StartMasterAsync();
        await using var joined = await JoinAsync(master);
        var first = CertificateOf(joined);

        _time.Days = 250;
        await Eventually.HoldsAsync(() => IsRenewed(master) && IsRenewed(joined));
        Assert.NotEqual(first.GetPublicKey(), CertificateOf(joined).GetPublicKey());
        Assert.Equal(CertificateOf(joined), Stored().Certificate);
        Assert.Equal(joined.Node.Id, Stored().Node);

        _time.Days = 400;
        await using var late = await JoinAsync(master);
        foreach (var (from, to) in new[] { (late, joined), (joined, late) })
        {
            await Eventually.HoldsAsync(async () =>
                (await SendEmptyRequestAsync(from, to)).Reply is not null
            );
        }

        await Eventually.HoldsAsync(async () =>
            (await SendEmptyRequestAsync(late, master)).Refusal is not null
        );
    }

    [FullRunFact]
    public async Task A_failed_renewal_keeps_the_certificate_and_is_reported_until_it_succeeds()
    {
        await using var master = await StartMasterAsync();
        await using var joined = await JoinAsync(master);
        var first = CertificateOf(joined);

        _isMasterOld = true;
        _time.Days = 250;
        await WaitForFailureAsync(joined, "or later with authority.pem. The certificate expires");
        await Eventually.HoldsAsync(() => IsRenewed(master));

        var file = _folder["1/authority.pem"];
        var original = await File.ReadAllTextAsync(file);
        using var foreign = ClusterAuthority.Create("waverless");
        await File.WriteAllTextAsync(file, foreign.ExportPem());
        _isMasterOld = false;
        await WaitForFailureAsync(joined, "The new certificate cannot be used");

        var obstacle = Directory.CreateDirectory(_folder["2/node.pem.new"]);
        await Eventually.HoldsAsync(() =>
            Record.Exception(() => File.WriteAllText(file, original)) is null
        );
        await WaitForFailureAsync(joined, "node.pem.new");
        Assert.Equal((first, first), (CertificateOf(joined), Stored().Certificate));

        obstacle.Delete();
        await Eventually.HoldsAsync(() => IsRenewed(joined) && FailureOf(joined) == "");
    }

    [FullRunFact]
    public async Task A_node_that_has_left_gets_no_new_certificate()
    {
        await using var master = await StartMasterAsync();
        await using var joined = await JoinAsync(master);
        await joined.Services.GetRequiredService<IClusterNodes>().LeaveAsync();
        _time.Days = 250;
        await WaitForFailureAsync(joined, "Node 2 is not a member");
        Assert.False(IsRenewed(joined));
    }

    [FullRunFact]
    public async Task A_supplied_certificate_degrades_health_before_it_expires()
    {
        using var authority = await DevelopmentCluster.OpenAsync(_folder["1"], "waverless");
        new JoinedFolder(_folder["1"]).Save(
            new Transport.Joining.JoinedCluster(authority.Issue("waverless", new(1)), [])
        );
        _time.Days = 350;
        await using var master = await StartMasterAsync();
        Assert.False(master.Services.GetRequiredService<ClusterSetup>().CanRenew);
        var health = master.Services.GetRequiredService<HealthCheckService>();
        var ready = await Eventually.ReadAsync(
            async () => (await health.CheckHealthAsync()).Entries["waverless-ready"],
            entry => $"{entry.Description}".Contains("of node 1 expires", StringComparison.Ordinal)
        );
        Assert.Equal(HealthStatus.Degraded, ready.Status);
    }

    [FullRunTheory]
    [InlineData(SslProtocols.Tls12, true)]
    [InlineData(SslProtocols.Tls12, false)]
    [ExpectsLog(LogId.JoinRefused)]
    public async Task Both_ports_accept_TLS_12_only_with_the_setting(
        SslProtocols version,
        bool isAllowed
    )
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other platforms can lack TLS 1.3.");
        await using var master = await StartMasterAsync(isAllowed ? [("AllowTls12", "true")] : []);
        await master.Services.GetRequiredService<IClusterNodes>().InviteAsync();
        var own = CertificateOf(master);
        foreach (var port in (int[])[_port, _port + 2])
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, port);
            await using var tls = new SslStream(
                client.GetStream(),
                false,
                (_, sent, _, _) => own.Equals(sent)
            );
            var failure = await Record.ExceptionAsync(() =>
                tls.AuthenticateAsClientAsync("node", [own], version, false)
            );
            Assert.Equal(isAllowed, failure is null);
        }
    }

    private static X509Certificate2 CertificateOf(TestNode node) =>
        node.Services.GetRequiredService<ClusterSetup>().Identity.Certificate;

    private static bool IsRenewed(TestNode node) =>
        CertificateDates.EndOf(CertificateOf(node)) > DateTimeOffset.UtcNow.AddDays(600);

    private static string FailureOf(TestNode node) =>
        node.Node.Health.Failing.SingleOrDefault(work => work.Kind == HostWork.Certificate)?.Text
        ?? "";

    private static Task WaitForFailureAsync(TestNode node, string text) =>
        Eventually.HoldsAsync(
            () => FailureOf(node).Contains(text, StringComparison.Ordinal),
            () => FailureOf(node)
        );

    private static ValueTask<PeerResponse<RenewalReply>> SendEmptyRequestAsync(
        TestNode from,
        TestNode to
    ) =>
        from.Node.Cluster!.Peers.RequestAsync(
            to.Node.Id,
            ClusterMessages.RenewCertificate,
            new RenewalRequest(),
            RenewalReply.Parser,
            TimeSpan.FromSeconds(10),
            default
        );

    private NodeIdentity Stored() =>
        new ClusterCertificates(_folder["2"], "", _time).Open(default, false);

    private Task<TestNode> StartMasterAsync(params (string, string?)[] settings) =>
        StartAsync(
            new(1),
            [
                ("NodeId", "1"),
                ("Nodes:1:Addr", $"127.0.0.1:{_port}"),
                ("Nodes:1:Spec:0", "master"),
                ("Nodes:1:Spec:1", "worker"),
                .. settings,
            ]
        );

    private async Task<TestNode> JoinAsync(TestNode master)
    {
        var invitation = await master.Services.GetRequiredService<IClusterNodes>().InviteAsync();

        // Without the role of a worker, no partitions have to move.
        var node = await StartAsync(
            invitation.Node,
            [
                ("Join:Address", invitation.Address),
                ("Join:Token", invitation.Token),
                ("Join:Node:Addr", $"127.0.0.1:{FreePorts.Find()}"),
                ("Join:Node:Spec:0", "master"),
            ]
        );
        var store = new MapStore(master.Node.Cluster!.Metadata);
        await Eventually.HoldsAsync(async () =>
            await store.FindMemberAsync(invitation.Node, default) is not null
        );
        return node;
    }

    private Task<TestNode> StartAsync(NodeId id, (string, string?)[] settings) =>
        TestNode.StartAsync(
            waverless => waverless.UseMemory().AddFunction("shop/ping", () => "pong"),
            builder =>
            {
                builder.Services.AddSingleton<TimeProvider>(_time);
                builder.Services.AddSingleton<TransportLayer>(inner => new OldMasterTransport(
                    inner,
                    () => _isMasterOld
                ));
                TestNode.Settings([("CertificateFolder", _folder[$"{id}"]), .. settings])(builder);
            }
        );

    /// <summary>A clock that skips days, and shortens the pause between checks of certificates.</summary>
    private sealed class Calendar : TimeProvider
    {
        public int Days { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddDays(Days);

        public override ITimer CreateTimer(
            TimerCallback callback,
            object? state,
            TimeSpan dueTime,
            TimeSpan period
        ) =>
            base.CreateTimer(
                callback,
                state,
                dueTime == CertificateRenewal.CheckInterval
                    ? TimeSpan.FromMilliseconds(20)
                    : dueTime,
                period
            );
    }

    /// <summary>Turns requests for renewal into a kind that the receiver does not support.</summary>
    private sealed class OldMasterTransport(ITransport inner, Func<bool> isOld) : ITransport
    {
        public string Name => inner.Name;

        public NodeAddress Local => inner.Local;

        public ValueTask ListenAsync(ITransportHandler handler, CancellationToken ct) =>
            inner.ListenAsync(handler, ct);

        public ValueTask<TransportReply> SendAsync(
            NodeAddress to,
            TransportMessage message,
            CancellationToken ct
        ) =>
            inner.SendAsync(
                to,
                message.Kind == ClusterMessages.RenewCertificate && isOld()
                    ? message with
                    {
                        Kind = 999,
                    }
                    : message,
                ct
            );

        public ValueTask<TransportError?> PostAsync(
            NodeAddress to,
            TransportMessage message,
            CancellationToken ct
        ) => inner.PostAsync(to, message, ct);

        public ValueTask<TransportStream> ConnectAsync(
            NodeAddress to,
            ushort kind,
            CancellationToken ct
        ) => inner.ConnectAsync(to, kind, ct);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
