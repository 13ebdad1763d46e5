using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Waverless.Entities;
using Waverless.Functions;
using Waverless.Hosting;
using Waverless.Kv;

namespace Waverless.Storage.Postgres.Tables;

[Entity("invoice_{Id}")]
public sealed partial record Invoice(int Id, string Text);

[Entity("invoice_{Id}")]
public sealed partial record MarkedInvoice(
    int Id,
    [Sensitive] [property: JsonPropertyName("text")] string Note
);

[Entity("invoice_{Id}", Json = typeof(TableJson))]
public sealed partial record CardInvoice(int Id, Card[] Cards, JsonElement? Extra = null)
{
    public static EntityMigration<CardInvoice> Migration { get; } =
        EntityMigration.From((Invoice old) => new CardInvoice(old.Id, [new("visa", old.Text)]));
}

public sealed record Card(string Brand, [Sensitive] string Number);

[Entity("ticket_{Tenant}_{Id}", PartitionBy = nameof(Tenant))]
public sealed partial record Ticket(string Tenant, int Id, [property: Index] string Text);

[Entity("invoice_{Id}")]
public sealed partial record DueInvoice(int Id, DayOfWeek? Day, [Sensitive] DayOfWeek Secret);

[Entity("login_{Mail}")]
public sealed partial record Login([Sensitive] string Mail);

[Entity("parcel_{Id}", Json = typeof(TableJson))]
public sealed partial record Parcel(int Id, object Content);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(CardInvoice))]
[JsonSerializable(typeof(Parcel))]
internal sealed partial class TableJson : JsonSerializerContext;

/// <summary>Hosts with the app <c>crm</c> on one database.</summary>
internal sealed class TableRig : IAsyncDisposable
{
    private readonly List<PostgresHost> _hosts = [];

    public static CancellationToken Ct => TestContext.Current.CancellationToken;

    public string Database
    {
        get => field ??= SharedServer.NewSchema();
        set;
    }

    /// <summary>The host that started last.</summary>
    public PostgresHost Host => _hosts[^1];

    public IKvStore Store => Host.Store("crm");

    public static void Invoices(IWaverlessBuilder waverless)
    {
        waverless.AddEntityTable<Invoice>("crm");
    }

    public async Task AddHostAsync(Action<IWaverlessBuilder>? configure = null) =>
        _hosts.Add(
            await PostgresHost.StartAsync(
                Database,
                w =>
                {
                    configure?.Invoke(w);
                }
            )
        );

    public async Task RestartAsync(Action<IWaverlessBuilder>? configure = null)
    {
        await DisposeAsync();
        await AddHostAsync(configure);
    }

    public async Task StopOldestAsync()
    {
        await _hosts[0].DisposeAsync();
        _hosts.RemoveAt(0);
    }

    public async Task<string> SqlAsync(string sql) =>
        $"{await SqlDatabase.RunAsync(Database, sql)}";

    public Task CatchUpAsync() =>
        Host
            .Services.GetRequiredService<IEntityTables>()
            .CatchUpAsync(Ct)
            .WaitAsync(TimeSpan.FromMinutes(1), Ct);

    /// <summary>Returns an expression for each row, without waiting.</summary>
    public Task<string> PeekAsync(string value = "data->>'text'") =>
        SqlAsync($"SELECT string_agg(({value})::text, ' ' ORDER BY wv_key) FROM crm_invoice");

    public async Task<string> ReadAsync(string value = "data->>'text'")
    {
        await CatchUpAsync();
        return await PeekAsync(value);
    }

    public async Task SaveAsync(params string[] texts) =>
        await Store.SaveManyAsync(texts.Select((text, id) => new Invoice(id, text)), ct: Ct);

    public async ValueTask DisposeAsync()
    {
        while (_hosts.Count > 0)
        {
            await StopOldestAsync();
        }
    }
}
