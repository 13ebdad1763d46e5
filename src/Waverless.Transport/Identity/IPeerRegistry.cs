using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;

namespace Waverless.Transport.Identity;

/// <summary>
/// Decides which nodes belong to a cluster, in place of the cluster's authority. Thread-safe.
/// </summary>
internal interface IPeerRegistry
{
    /// <summary>Returns whether a node is registered with a certificate.</summary>
    /// <param name="node">The node that the certificate names.</param>
    /// <param name="certificate">Certificate whose private key the node has proved to have.</param>
    /// <param name="ct">Cancels the operation.</param>
    /// <exception cref="Wires.WireException">The registry cannot be read.</exception>
    ValueTask<bool> ContainsAsync(NodeId node, X509Certificate2 certificate, CancellationToken ct);
}
