using System.Data.Common;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Hosting.Cluster;
using Waverless.Messaging;
using Waverless.Transport.Identity;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>The table of nodes. A row is deleted when its node leaves or is removed. Thread-safe.</summary>
/// <remarks>Other nodes see a node after it has renewed its registration once.</remarks>
internal sealed class NodeRows(StorageDatabase database) : DatabasePeers
{
    public const string Insert =
        "INSERT INTO [] ([Id], [Token], [Generation], [Heartbeat], [Ready], [Leaving], [Certificate], "
        + "[Description], [Details]) VALUES (@0, @1, @2, 0, 0, @3, @4, @5, @6)";
    public const string List =
        "SELECT [Id], [Generation], [Heartbeat], [Ready], [Leaving], [Description], [Details] FROM [] "
        + "WHERE [Heartbeat] > 0 ORDER BY [Id]";
    public const string FindCertificate = "SELECT [Certificate] FROM [] WHERE [Id] = @0";
    public const string Renew = Beat + IsOwn;
    public const string Publish = Beat + ", [Details] = @3" + IsOwn;
    public const string BeginLeave = "UPDATE [] SET [Leaving] = 1 WHERE [Id] = @0";
    public const string Leave = "DELETE FROM []" + IsOwn;
    public const string Remove =
        "DELETE FROM [] WHERE [Id] = @0 AND [Generation] = @1 AND [Heartbeat] = @2";

    /// <summary>
    /// Deletes the rows of starts that have failed. A node that still runs would register again.
    /// </summary>
    public const string Clean = "DELETE FROM [] WHERE [Id] < @0 - 64 AND [Heartbeat] = 0";

    private const string Beat = "UPDATE [] SET [Heartbeat] = [Heartbeat] + 1, [Ready] = @2";
    private const string IsOwn = " WHERE [Id] = @0 AND [Token] = @1";

    public static Task<List<RegisteredNode>> ListAsync(Session session) =>
        session.QueryAsync(new(session.Tables.Nodes, List), Read);

    /// <summary>Returns the hash of a node's certificate. Null if the node has no row.</summary>
    public static async Task<byte[]?> FindCertificateAsync(Session session, NodeId node)
    {
        var find = new Statement(session.Tables.Nodes, FindCertificate, (long)node.Value);
        return (
            await session.QueryAsync(find, static row => (byte[])row.GetValue(0))
        ).FirstOrDefault();
    }

    protected override async Task<bool> FindAsync(NodeId node, string hash, CancellationToken ct) =>
        await database.Control.ReadAsync(session => FindCertificateAsync(session, node), ct)
            is { } stored
        && Convert.ToHexString(stored) == hash;

    private static RegisteredNode Read(DbDataReader row)
    {
        var stored = JsonSerializer.Deserialize(
            (byte[])row.GetValue(5),
            NodeJson.Default.NodeDescription
        )!;
        var address = new NodeAddress(new NodeId((uint)row.GetInt64(0)), stored.Host, stored.Port);
        var node = new ClusterNode(address, stored.Roles)
        {
            Weight = stored.Weight,
            Tags = [.. stored.Tags],
            HttpAddress = stored.Url,
        };
        var isLeaving = row.GetInt64(4) != 0;
        return new(
            node,
            row.GetInt64(1),
            row.GetInt64(2),
            row.GetInt64(3) != 0 && !isLeaving,
            isLeaving
        )
        {
            Details = (byte[])row.GetValue(6),
        };
    }
}

/// <summary>One start of a host.</summary>
/// <param name="Self">The node.</param>
/// <param name="Identity">A certificate whose private key exists only in this process.</param>
/// <param name="Cluster">The cluster at the time of the start.</param>
internal sealed record OwnNode(ClusterNode Self, NodeIdentity Identity, ClusterRow Cluster)
{
    public long Id => Self.Id.Value;

    public byte[] Hash { get; } = Identity.Certificate.GetCertHash(HashAlgorithmName.SHA256);

    /// <summary>
    /// Distinguishes two hosts that have got the same id from a database that has lost commits.
    /// </summary>
    public long Token => PartitionRow.HashOf(Hash);

    public Statement ToInsert(StorageTables tables, long generation, bool isLeaving)
    {
        var description = JsonSerializer.SerializeToUtf8Bytes(
            new(
                Self.Address.Host,
                Self.Address.Port,
                Self.Roles,
                Self.Weight,
                [.. Self.Tags],
                Self.HttpAddress
            ),
            NodeJson.Default.NodeDescription
        );
        return new(
            tables.Nodes,
            NodeRows.Insert,
            Id,
            Token,
            generation,
            isLeaving ? 1L : 0L,
            Hash,
            description,
            Array.Empty<byte>()
        );
    }
}

/// <summary>The stored form of a node's address and settings.</summary>
internal sealed record NodeDescription(
    string Host,
    int Port,
    NodeRoles Roles,
    double Weight,
    string[] Tags,
    string? Url
);

[JsonSerializable(typeof(NodeDescription))]
internal sealed partial class NodeJson : JsonSerializerContext;
