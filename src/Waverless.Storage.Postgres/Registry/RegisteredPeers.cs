using Waverless.Cluster;
using Waverless.Hosting.Cluster;
using Waverless.Storage.Postgres.Connections;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>Finds the certificates of nodes in PostgreSQL.</summary>
internal sealed class RegisteredPeers(PostgresConnections connections) : DatabasePeers
{
    protected override async Task<bool> FindAsync(NodeId node, string hash, CancellationToken ct)
    {
        var rows = await connections.QueryAsync(
            static row => row.IsDBNull(0) ? null : row.GetFieldValue<byte[]>(0),
            ct,
            Statement.Of(RegistryStatements.ReadCertificate).With((int)node.Value)
        );
        return rows is [{ } registered] && Convert.ToHexString(registered) == hash;
    }
}
