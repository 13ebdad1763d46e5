using Microsoft.EntityFrameworkCore;
using Waverless.Sql;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>The table of runs whose rows have committed, until the store has their results.</summary>
internal sealed class InboxRows(DbContext context)
{
    public const string Insert =
        "INSERT INTO [] ([Id], [Token], [App], [Result]) VALUES (@0, @1, @2, @3)";
    public const string Find = "SELECT [Token], [Result] FROM [] WHERE [Id] = @0";
    public const string ListApps = "SELECT DISTINCT [App] FROM []";
    public const string Delete = "DELETE FROM [] WHERE [Id] = @0 AND [Token] = @1";

    private const string Entity = "WaverlessInbox";

    public MappedTable Table { get; } = new(context, Entity);

    public static void AddTo(ModelBuilder model)
    {
        var table = model.SharedTypeEntity<Dictionary<string, object>>(Entity);
        table
            .IndexerProperty<string>("Id")
            .HasMaxLength(32)
            .IsUnicode()
            .ValueGeneratedNever()
            .HasColumnOrder(0);
        table.IndexerProperty<long>("Token").HasColumnOrder(1);
        table.IndexerProperty<string>("App").HasMaxLength(256).IsRequired().HasColumnOrder(2);
        table
            .IndexerProperty<byte[]>("Result")
            .IsRequired()
            .HasColumnOrder(3)
            .Metadata.SetMaxLength(null);
        table.HasKey("Id");
    }

    public Task InsertAsync(
        HostConnection on,
        string app,
        IEnumerable<Receipt> receipts,
        byte[] result
    ) =>
        Table.ExecuteAsync(
            on,
            Insert,
            [.. receipts.Select(one => new object[] { one.Id, one.Token, app, result })],
            default
        );

    public Task<List<(Receipt Receipt, byte[] Result)>> FindAsync(
        HostConnection on,
        string id,
        CancellationToken ct
    ) =>
        Table.QueryAsync(
            on,
            Find,
            [id],
            row => (new Receipt(id, row.GetInt64(0)), (byte[])row.GetValue(1)),
            ct
        );

    public Task<List<string>> ListAppsAsync(HostConnection on, CancellationToken ct) =>
        Table.QueryAsync(on, ListApps, [], row => row.GetString(0), ct);

    public Task DeleteAsync(
        HostConnection on,
        IEnumerable<Receipt> receipts,
        CancellationToken ct
    ) =>
        Table.ExecuteAsync(
            on,
            Delete,
            [.. receipts.Select(one => new object[] { one.Id, one.Token })],
            ct
        );
}

/// <summary>A row of the inbox.</summary>
/// <param name="Id">Hash that is equal for all attempts of an event, step or idempotent call.</param>
/// <param name="Token">Random identity of the row. A workflow that is retried uses an id again.</param>
internal readonly record struct Receipt(string Id, long Token);
