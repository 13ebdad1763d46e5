using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Transport.Identity;
using Waverless.Transport.Wires;

namespace Waverless.Hosting.Cluster;

/// <summary>
/// Accepts only the nodes that are registered in this node's database. Joining thus needs the right to
/// write there, and hosts on a copy of the database stay out. Thread-safe.
/// </summary>
internal abstract class DatabasePeers : IPeerRegistry
{
    private const int AcceptedMax = 4096;

    // Lets known nodes reconnect without a query, also while the database is unavailable.
    private readonly ConcurrentDictionary<string, bool> _accepted = new(StringComparer.Ordinal);

    public async ValueTask<bool> ContainsAsync(
        NodeId node,
        X509Certificate2 certificate,
        CancellationToken ct
    )
    {
        var hash = certificate.GetCertHashString(HashAlgorithmName.SHA256);
        if (_accepted.ContainsKey(hash))
        {
            return true;
        }

        try
        {
            if (!await FindAsync(node, hash, ct))
            {
                return false;
            }
        }
        catch (StorageException e)
        {
            throw new WireException(
                TransportErrorCode.Unreachable,
                $"the registration of node {node} cannot be read: {e.InnerException?.Message}",
                e
            );
        }

        if (_accepted.Count >= AcceptedMax)
        {
            _accepted.Clear();
        }

        return _accepted[hash] = true;
    }

    /// <summary>Returns whether a node has registered a certificate, given as its SHA-256 hash.</summary>
    /// <exception cref="StorageException">The database cannot be reached.</exception>
    protected abstract Task<bool> FindAsync(NodeId node, string hash, CancellationToken ct);
}
