using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Concurrency;
using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>Finds the certificates of nodes in PostgreSQL.</summary>
/// <param name="connections">Connections to the database.</param>
/// <param name="format">Format of the tables.</param>
/// <param name="atStart">The nodes that were registered when this node started.</param>
internal sealed class RegisteredPeers(
    PostgresConnections connections,
    int format,
    List<RegisteredNode> atStart
) : DatabasePeers
{
    private const int PollsMax = 20;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    protected override async Task<bool> FindAsync(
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
