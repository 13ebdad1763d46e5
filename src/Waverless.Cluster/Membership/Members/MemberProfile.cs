using System.Collections.Immutable;
using Waverless.Messaging;

namespace Waverless.Cluster.Membership;

/// <summary>
/// The properties that a node announces about itself. Each change increments the node's incarnation,
/// the number that orders its membership updates.
/// </summary>
/// <param name="Address">The address on which the node listens for other nodes.</param>
/// <param name="Roles">The roles of the node.</param>
internal sealed record MemberProfile(NodeAddress Address, NodeRoles Roles)
{
    /// <summary>Maximum UTF-8 length in bytes of a host name, an HTTP address or a tag.</summary>
    public const int TextBytesMax = 255;

    /// <summary>Maximum number of tags of a node.</summary>
    public const int TagsMax = 32;

    /// <summary>Capacity relative to other nodes. Greater than 0.</summary>
    public double Weight { get; init; } = 1;

    /// <summary>Tags that affinity rules can match.</summary>
    public ImmutableArray<string> Tags { get; init; } = [];

    /// <summary>Address for HTTP requests. Null if the node accepts none.</summary>
    public string? HttpAddress { get; init; }

    /// <summary>Whether the node is about to leave and accepts no new invocations.</summary>
    public bool IsLeaving { get; init; }

    public bool Equals(MemberProfile? other) =>
        other is not null
        && Address == other.Address
        && Roles == other.Roles
        && Weight.Equals(other.Weight)
        && HttpAddress == other.HttpAddress
        && IsLeaving == other.IsLeaving
        && Tags.AsSpan().SequenceEqual(other.Tags.AsSpan());

    public override int GetHashCode() => HashCode.Combine(Address, Roles, Weight, HttpAddress);
}
