using System.Data.Common;
using Microsoft.EntityFrameworkCore;
using Waverless.Jobs;
using Waverless.Sql;
using Waverless.Storage.Postgres.Sending;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>The table of messages that have committed with the user's rows. Thread-safe.</summary>
internal sealed class OutboxRows(DbContext context)
{
    public const string Insert =
        "INSERT INTO [] ([Token], [Store], [App], [Target], [OrderHash], [JobHash], [Size], [Message]) "
        + "VALUES (@0, @1, @2, @3, @4, @5, @6, @7)";
    public const string List =
        "SELECT [Id], [Token], [Store], [App], [Target], [OrderHash], [JobHash], [Size] "
        + "FROM [] ORDER BY [Id]";
    public const string Load =
        "SELECT [Token], [Message] FROM [] WHERE [Id] BETWEEN @0 AND @1 AND [Store] = @2";
    public const string Find =
        "SELECT [Token], [Message] FROM [] WHERE [OrderHash] = @0 OR [JobHash] = @1 ORDER BY [Id]";
    public const string Delete = "DELETE FROM [] WHERE [Id] = @0 AND [Token] = @1";

    private const string Entity = "WaverlessOutbox";
    private const byte Version = 1;

    public MappedTable Table { get; } = new(context, Entity);

    public static void AddTo(ModelBuilder model)
    {
        var table = model.SharedTypeEntity<Dictionary<string, object>>(Entity);
        table.IndexerProperty<long>("Id").ValueGeneratedOnAdd().HasColumnOrder(0);
        table.IndexerProperty<long>("Token").HasColumnOrder(1);
        table.IndexerProperty<long>("Store").HasColumnOrder(2);
        table.IndexerProperty<string>("App").HasMaxLength(256).IsRequired().HasColumnOrder(3);
        table.IndexerProperty<string>("Target").HasMaxLength(512).IsRequired().HasColumnOrder(4);
        table.IndexerProperty<long>("OrderHash").HasColumnOrder(5);
        table.IndexerProperty<long>("JobHash").HasColumnOrder(6);
        table.IndexerProperty<int>("Size").HasColumnOrder(7);
        table
            .IndexerProperty<byte[]>("Message")
            .IsRequired()
            .HasColumnOrder(8)
            .Metadata.SetMaxLength(null);
        table.HasKey("Id");
    }

    /// <summary>Returns the new rows, without their ids.</summary>
    public async Task<List<RowHead>> InsertAsync(
        HostConnection on,
        long store,
        IEnumerable<OutboxEntry> entries,
        CancellationToken ct
    )
    {
        var (heads, values) = (new List<RowHead>(), new List<object[]>());
        foreach (var entry in entries)
        {
            var (token, bytes, target) = (
                StoreRecords.NewId(),
                Encode(entry),
                $"{entry.Message.Target}"
            );
            var order = OutboxEntry.OrderOf(entry.Message) is { } key
                ? OutboxTable.HashOf(key)
                : token;
            var job = entry.Message.Job is { } tag ? OutboxTable.HashOf(tag.Key) : token;
            heads.Add(new(0, token, store, entry.App, target, order, job, bytes.Length));
            values.Add([token, store, entry.App, target, order, job, bytes.Length, bytes]);
        }

        await Table.ExecuteAsync(on, Insert, values, ct);
        return heads;
    }

    /// <summary>Uses one statement, so that no row appears without the earlier ones of its order.</summary>
    public Task<List<RowHead>> ListAsync(HostConnection on, CancellationToken ct) =>
        Table.QueryAsync(
            on,
            List,
            [],
            row => new RowHead(
                row.GetInt64(0),
                row.GetInt64(1),
                row.GetInt64(2),
                row.GetString(3),
                row.GetString(4),
                row.GetInt64(5),
                row.GetInt64(6),
                row.GetInt32(7)
            ),
            ct
        );

    /// <summary>Returns by token the messages of rows of one store. Null for an unreadable row.</summary>
    public async Task<Dictionary<long, OutboxEntry?>> LoadAsync(
        HostConnection on,
        IReadOnlyList<RowHead> rows,
        CancellationToken ct
    )
    {
        var wanted = rows.Select(row => row.Token).ToHashSet();
        var found = await Table.QueryAsync(
            on,
            Load,
            [rows[0].Id, rows[^1].Id, rows[0].Store],
            row => wanted.Contains(row.GetInt64(0)) ? Read(row) : default,
            ct
        );
        return found.Where(row => row.Token != 0).ToDictionary();
    }

    public Task<List<(long Token, OutboxEntry? Entry)>> FindAsync(
        HostConnection on,
        long subject
    ) => Table.QueryAsync(on, Find, [subject, subject], Read, default);

    public Task DeleteAsync(HostConnection on, IEnumerable<RowHead> rows, CancellationToken ct) =>
        Table.ExecuteAsync(
            on,
            Delete,
            [.. rows.Select(row => new object[] { row.Id, row.Token })],
            ct
        );

    // A function passes on its partition key, which the delivery could not derive from the message.
    private static byte[] Encode(OutboxEntry entry)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        writer.Write(Version);
        writer.Write(entry.Message.PartitionKey ?? "");
        writer.Write(entry.Message.LongKey ?? "");
        writer.Write(entry.Message.HasGivenId);
        writer.Write(entry.Message.SenderDepth);
        writer.Write(OutboxCodec.Encode(entry));
        return bytes.ToArray();
    }

    private static (long Token, OutboxEntry? Entry) Read(DbDataReader row) =>
        (row.GetInt64(0), Decode((byte[])row.GetValue(1)));

    private static OutboxEntry? Decode(byte[] bytes)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        string? Text() => reader.ReadString() is { Length: > 0 } text ? text : null;
        try
        {
            var (version, key, longKey, hasGivenId, depth) = (
                reader.ReadByte(),
                Text(),
                Text(),
                reader.ReadBoolean(),
                reader.ReadUInt16()
            );
            return
                version == Version
                && OutboxCodec.Decode(bytes[(int)reader.BaseStream.Position..])
                    is var (app, message)
                ? new(
                    app,
                    message with
                    {
                        PartitionKey = key,
                        LongKey = longKey,
                        IsBound = key is not null,
                        HasGivenId = hasGivenId,
                        SenderDepth = depth,
                    }
                )
                : null;
        }
        catch (Exception e) when (e is IOException or FormatException)
        {
            return null;
        }
    }
}

/// <summary>A row of the outbox without its message.</summary>
/// <param name="Id">Orders the rows. A database can issue an id again after a reset.</param>
/// <param name="Token">Random identity of the row.</param>
/// <param name="Store">Identity of the app in the only store that may receive the message.</param>
/// <param name="App">App of the sender.</param>
/// <param name="Target">Address of the function.</param>
/// <param name="Order">Equal for rows that must stay in order.</param>
/// <param name="Job">Hash of the job's key.</param>
/// <param name="Size">Length of the message in bytes.</param>
internal sealed record RowHead(
    long Id,
    long Token,
    long Store,
    string App,
    string Target,
    long Order,
    long Job,
    int Size
);
