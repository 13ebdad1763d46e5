using System.Collections.Immutable;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>Dependencies of a <see cref="SwimMembership"/>.</summary>
internal sealed record SwimParts
{
    public required ITransport Transport { get; init; }

    /// <summary>
    /// The profile that this node announces. It contains the address of the transport.
    /// </summary>
    public required MemberProfile Profile { get; init; }

    /// <summary>Boot number of this process. See <see cref="BootId"/>.</summary>
    public required ulong Boot { get; init; }

    /// <summary>
    /// Seed nodes, which this node asks for the list of current members. They can be the nodes in the
    /// cluster file, or any other members.
    /// </summary>
    public required ImmutableArray<NodeAddress> Seeds { get; init; }

    public required TimeProvider Time { get; init; }

    public required TaskScheduler Scheduler { get; init; }

    /// <summary>A seeded random number generator that only the membership protocol uses.</summary>
    public required Random Random { get; init; }

    public required IMeterFactory Meters { get; init; }

    public required ILoggerFactory Loggers { get; init; }

    public MembershipOptions Options { get; init; } = new();
}
