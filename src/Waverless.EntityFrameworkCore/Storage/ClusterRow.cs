using System.Buffers.Binary;
using System.Collections.Immutable;
using Waverless.Cluster;
using Waverless.Cluster.Leases;
using Waverless.Cluster.Placement;
using Waverless.Kv;

namespace Waverless.EntityFrameworkCore.Storage;

/// <summary>The only row of the cluster's table.</summary>
/// <remarks>It has the owners of all shards, so that one conditional update changes any of them.</remarks>
/// <param name="Name">Name of the cluster.</param>
/// <param name="Token">Random identity of the cluster.</param>
internal sealed record ClusterRow(string Name, long Token)
{
    public const string Insert =
        "INSERT INTO [] ([Id], [Name], [Token], [Format], [Version], [LastNode], [Restore], "
        + "[Attached], [Shards]) VALUES (1, @0, @1, @2, @3, 0, 0, 0, @4)";
    public const string Find =
        "SELECT [Name], [Token], [Format], [Version], [LastNode], [Restore], [Attached], [Shards] FROM [] "
        + "WHERE [Id] = 1";
    public const string Assign =
        "UPDATE [] SET [Version] = @0, [Shards] = @1 WHERE [Id] = 1 AND [Version] = @2 AND [Token] = @3";
    public const string RaiseFormat =
        "UPDATE [] SET [Format] = @0 WHERE [Id] = 1 AND [Format] < @0";
    public const string CountNode =
        "UPDATE [] SET [LastNode] = @0 WHERE [Id] = 1 AND [LastNode] < @0";

    /// <summary>A shard is its node (4 bytes) and its epoch (8 bytes), both little-endian.</summary>
    private const int ShardBytes = sizeof(uint) + sizeof(long);

    public long Format { get; init; } = StorageTables.Format;

    /// <inheritdoc cref="RegistryView.Version"/>
    public long Version { get; init; } = 1;

    /// <summary>Id of the node that has started last. 0 if none has.</summary>
    public long LastNode { get; init; }

    /// <inheritdoc cref="ClusterDatabase.Restore"/>
    public long Restore { get; init; }

    /// <summary>Identifies the first data folder that was moved to the database. 0 if none was.</summary>
    public long Attached { get; init; }

    /// <summary>Whether no node has started and no folder was attached.</summary>
    public bool IsUnused => LastNode == 0 && Attached == 0;

    public ImmutableArray<ShardOwner> Shards { get; init; } =
    [.. new ShardOwner[IClusterRegistry.ShardCount]];

    public static async Task<ClusterRow?> FindAsync(Session session)
    {
        var rows = await session.QueryAsync(
            new(session.Tables.Cluster, Find),
            static row => new ClusterRow(row.GetString(0), row.GetInt64(1))
            {
                Format = row.GetInt64(2),
                Version = row.GetInt64(3),
                LastNode = row.GetInt64(4),
                Restore = row.GetInt64(5),
                Attached = row.GetInt64(6),
                Shards = [.. ((byte[])row.GetValue(7)).Chunk(ShardBytes).Select(Decode)],
            }
        );
        return rows.FirstOrDefault();
    }

    /// <exception cref="StorageException">The node does not own the partition.</exception>
    public static async Task<ShardOwner> RequireOwnAsync(
        Session session,
        PartitionId partition,
        NodeId node
    )
    {
        var cluster = await FindAsync(session) ?? throw Lost();
        var owner = cluster.Shards[PartitionOwners.ShardOf(partition)];
        return owner.Node == node ? owner : throw LogRows.NotOwner(partition);
    }

    public static StorageException Lost() =>
        new(StorageError.Unavailable, DataAlert.TablesLost.Text);

    public Statement ToInsert(StorageTables tables) =>
        new(tables.Cluster, Insert, Name, Token, Format, Version, Encode(Shards));

    /// <summary>
    /// Returns a statement that changes owners, unless the row has changed since it was read.
    /// </summary>
    /// <param name="tables">The tables.</param>
    /// <param name="changes">The new owners. Those with an earlier epoch are skipped.</param>
    /// <param name="seen">A version that the new one must exceed.</param>
    public Statement ToAssign(StorageTables tables, IEnumerable<ShardChange> changes, long seen = 0)
    {
        var shards = Shards.ToBuilder();
        foreach (var change in changes.Where(change => change.Epoch == Shards[change.Shard].Epoch))
        {
            shards[change.Shard] = new(change.To, change.Epoch + 1);
        }

        return new(
            tables.Cluster,
            Assign,
            Math.Max(Version, seen) + 1,
            Encode(shards.ToImmutable()),
            Version,
            Token
        );
    }

    /// <summary>Returns the changes that take shards from their owners.</summary>
    public IEnumerable<ShardChange> Release(Predicate<NodeId> isFrom) =>
        Shards
            .Index()
            .Where(shard => isFrom(shard.Item.Node))
            .Select(shard => new ShardChange(shard.Index, shard.Item.Epoch, default));

    private static ShardOwner Decode(byte[] shard) =>
        new(
            new NodeId(BinaryPrimitives.ReadUInt32LittleEndian(shard)),
            BinaryPrimitives.ReadInt64LittleEndian(shard.AsSpan(sizeof(uint)))
        );

    private static byte[] Encode(ImmutableArray<ShardOwner> shards)
    {
        var bytes = new byte[shards.Length * ShardBytes];
        foreach (var (index, shard) in shards.Index())
        {
            var to = bytes.AsSpan(index * ShardBytes);
            BinaryPrimitives.WriteUInt32LittleEndian(to, shard.Node.Value);
            BinaryPrimitives.WriteInt64LittleEndian(to[sizeof(uint)..], shard.Epoch);
        }

        return bytes;
    }
}
