using Waverless.Cluster;
using Waverless.Cluster.Membership;
using Waverless.Cluster.Messages;
using Waverless.Messaging;
using Waverless.Messaging.Memory;

namespace Waverless.Simulation.Clusters;

/// <summary>A node of a simulated cluster, from its start to its stop or crash.</summary>
internal sealed class SimMember : ITransportHandler
{
    private readonly SimCluster _cluster;

    public SimMember(SimCluster cluster, NodeAddress address)
    {
        _cluster = cluster;
        Id = address.Id;
        Scheduler = new LoopScheduler(cluster.Loop);
        Transport = cluster.Network.Join(address, Scheduler);
        var random = new Random(cluster.Loop.Random.Next());
        Boot = BootId.Next(cluster.Loop.Clock.GetUtcNow() + cluster.ClockSkew, random);
        var meters = new TestMeters();
        cluster.Loop.Meters.Add(meters);
        Membership = new SwimMembership(
            new SwimParts
            {
                Transport = Transport,
                Profile = new MemberProfile(address, NodeRoles.All),
                Boot = Boot,
                Seeds = cluster.Seeds,
                Time = cluster.Loop.Clock,
                Scheduler = Scheduler,
                Random = random,
                Meters = meters,
                Loggers = new CheckedLoggers(),
                Options = cluster.Options,
            }
        );
        StartedAt = cluster.Loop.Clock.Elapsed;
    }

    public NodeId Id { get; }

    public ulong Boot { get; }

    public LoopScheduler Scheduler { get; }

    public MemoryTransport Transport { get; }

    public SwimMembership Membership { get; }

    public TimeSpan StartedAt { get; }

    /// <summary>Handles all messages that do not belong to the membership protocol.</summary>
    public ITransportHandler? Others { get; set; }

    public bool IsAlive { get; private set; } = true;

    public async Task StartAsync()
    {
        await Transport.ListenAsync(this, default);
        await Scheduler.Start(() =>
        {
            Membership.Start();
            return Task.CompletedTask;
        });
    }

    /// <summary>
    /// Returns the state that this node assigns to another one. Null if it does not know its
    /// restart.
    /// </summary>
    public MemberState? Sees(SimMember other) =>
        Membership.Current.Find(other.Id) is { } found && found.Boot == other.Membership.Local.Boot
            ? found.State
            : null;

    public void Kill()
    {
        IsAlive = false;
        Scheduler.Kill();
        _ = Membership.DisposeAsync().AsTask();
    }

    /// <summary>Leaves the cluster and stops.</summary>
    public async Task LeaveAsync()
    {
        await Scheduler.Start(() => Membership.LeaveAsync(default));
        Kill();
        await Transport.DisposeAsync();
    }

    public ValueTask<TransportReply> OnRequestAsync(
        NodeId from,
        TransportMessage message,
        CancellationToken ct
    ) => Others?.OnRequestAsync(from, message, ct) ?? throw new NotSupportedException();

    public ValueTask OnPostAsync(NodeId from, TransportMessage message) =>
        message.Kind <= ClusterMessages.ExchangeReply
            ? Membership.OnPostAsync(from, message)
            : Others?.OnPostAsync(from, message) ?? default;

    public ValueTask OnStreamAsync(TransportStream stream, CancellationToken ct) =>
        Others?.OnStreamAsync(stream, ct) ?? default;
}
