using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Concurrency;
using Waverless.Kv;
using Waverless.Messaging;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;
using Waverless.Transport.Identity;
using Waverless.Transport.Wires;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>
/// Accepts only the nodes that are registered in this node's database. Joining thus needs the right to
/// write there, and hosts on a copy of the database stay out. Thread-safe.
/// </summary>
/// <param name="connections">Connections to the database.</param>
/// <param name="format">Format of the tables.</param>
/// <param name="atStart">The nodes that were registered when this node started.</param>
internal sealed class RegisteredPeers(
    PostgresConnections connections,
    int format,
    List<RegisteredNode> atStart
) : IPeerRegistry
{
    private const int AcceptedMax = 4096;
    private const int PollsMax = 20;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    // Lets known nodes reconnect without a query, also while the database is unavailable.
    private readonly ConcurrentDictionary<string, bool> _accepted = new(StringComparer.Ordinal);

    public async ValueTask<bool> ContainsAsync(
        NodeId node,
        X509Certificate2 certificate,
        Func<bool> isSigned,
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
            if (!await FindAsync(node, hash, isSigned, ct))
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

    private async Task<bool> FindAsync(
        NodeId node,
        string hash,
        Func<bool> isSigned,
        CancellationToken ct
    )
    {
        var poll = new Poll(TimeProvider.System, PollInterval) { AttemptsMax = PollsMax };
        return await poll.RepeatAsync(DecideAsync, isKnown => isKnown is not null, ct) == true;

        async ValueTask<bool?> DecideAsync()
        {
            var rows = await connections.QueryAsync(
                row =>
                    (
                        Hash: row.IsDBNull(0) ? null : row.GetFieldValue<byte[]>(0),
                        IsPresent: row.GetBoolean(1),
                        Beat: row.GetInt64(2)
                    ),
                ct,
                Statement.Of(RegistryStatements.ReadPeer).With((int)node.Value)
            );
            if (rows is not [var peer])
            {
                return false;
            }

            if (peer.Hash is { } registered)
            {
                return Convert.ToHexString(registered) == hash;
            }

            // Nodes of the first format register no certificate. A dump contains them too, so they
            // count only once they have renewed their registration in this database.
            if (format != Schema.FirstFormat || !isSigned())
            {
                return false;
            }

            return
                peer.IsPresent
                && !atStart.Exists(known => known.Id == node && known.Heartbeat == peer.Beat)
                ? true
                : null;
        }
    }
}
