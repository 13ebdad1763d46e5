using Waverless.Cluster;

namespace Waverless.Transport.Joining;

/// <summary>Data that a cluster stores for an issued join token.</summary>
/// <param name="Id">Id of the token.</param>
/// <param name="Node">Id that the joining node will get.</param>
/// <param name="Key">
/// Key derived from the token's secret. It is used to verify the proof of a joining node.
/// </param>
/// <param name="ExpiresAt">Time at which the token expires.</param>
internal sealed record JoinTokenRecord(
    string Id,
    NodeId Node,
    ReadOnlyMemory<byte> Key,
    DateTimeOffset ExpiresAt
)
{
    /// <summary>
    /// SHA-256 hash of the public key that joined with the token. Null if the token is unused.
    /// </summary>
    public string? UsedBy { get; init; }
}
