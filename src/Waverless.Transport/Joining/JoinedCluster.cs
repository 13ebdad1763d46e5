using System.Collections.Immutable;
using Waverless.Transport.Identity;

namespace Waverless.Transport.Joining;

/// <summary>Result of joining a cluster.</summary>
/// <param name="Identity">Certificate and private key of the node.</param>
/// <param name="Nodes">
/// Some nodes of the cluster, from which the new node gets the addresses of all others.
/// </param>
internal sealed record JoinedCluster(NodeIdentity Identity, ImmutableArray<JoinedNode> Nodes);
