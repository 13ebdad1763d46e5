using System.Security.Cryptography;
using Npgsql;
using Waverless.Cluster;
using Waverless.Storage.Postgres.Connections;
using Waverless.Storage.Postgres.Database;
using Waverless.Transport.Identity;

namespace Waverless.Storage.Postgres.Registry;

/// <summary>One start of a host, as it is registered in the database.</summary>
/// <param name="Self">The node.</param>
/// <param name="Identity">A certificate whose private key exists only in this process.</param>
/// <param name="Tables">The tables in which the node is registered.</param>
internal sealed record Registration(ClusterNode Self, NodeIdentity Identity, ClusterTables Tables)
{
    private readonly byte[] _hash = Identity.Certificate.GetCertHash(HashAlgorithmName.SHA256);

    /// <summary>Registers a node, which gets a new id.</summary>
    /// <exception cref="Kv.StorageException">The database cannot be used.</exception>
    public static Task<Registration> AddAsync(
        PostgresConnections connections,
        ClusterTables tables,
        ClusterNode node,
        TimeProvider time
    ) =>
        connections.Control.RunAsync(
            async (session, ct) =>
            {
                // Other nodes check the registered hash, and not the authority.
                using var authority = ClusterAuthority.Create(tables.Name, time);
                await using var transaction = await session.BeginAsync(ct);
                List<int> ids;
                do
                {
                    ids = await session.QueryAsync(
                        row => row.GetInt32(0),
                        ct,
                        Describe(RegistryStatements.Add, node)
                    );
                } while (ids.Count == 0);

                var id = new NodeId((uint)ids[0]);
                var added = new Registration(
                    node with
                    {
                        Address = node.Address with { Id = id },
                    },
                    authority.Issue(tables.Name, id),
                    tables
                );
                await session.ExecuteAsync(
                    ct,
                    Statement.Of(RegistryStatements.PutCertificate).With(ids[0]).With(added._hash),
                    Statement.Of(RegistryStatements.Clean),
                    Statement.Of(RegistryStatements.CleanRecords)
                );
                await transaction.CommitAsync(ct);
                return added;
            },
            connections.Deadlines.ControlTimeout,
            CancellationToken.None
        );

    /// <summary>Returns a statement that has an effect only if this registration is in the tables.</summary>
    public NpgsqlBatchCommand IfOwn(string sql) =>
        Statement.Of(sql).With((int)Self.Id.Value).With(_hash).With(Tables.Table);

    /// <summary>Returns a statement that adds this registration again if its id is free.</summary>
    public NpgsqlBatchCommand AddAgain() =>
        Describe(RegistryStatements.AddAgain, Self).With((int)Self.Id.Value).With(_hash);

    private static NpgsqlBatchCommand Describe(string sql, ClusterNode node) =>
        Statement
            .Of(sql)
            .With(node.Address.Host)
            .With(node.Address.Port)
            .With((int)node.Roles)
            .With(node.Weight)
            .With(node.Tags.ToArray())
            .With(node.HttpAddress);
}
