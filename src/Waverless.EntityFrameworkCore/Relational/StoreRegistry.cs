using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Waverless.Concurrency;
using Waverless.Hosting;
using Waverless.Hosting.Connectors;
using Waverless.Kv;
using Waverless.Storage.Postgres;

namespace Waverless.EntityFrameworkCore.Relational;

/// <summary>Records the stores that use the database, and reports missing ones. Thread-safe.</summary>
/// <remarks>
/// <para>
/// Each store has a row in the inbox, whose token is a counter. The counter advances before delivered rows
/// are deleted, and as a heartbeat while the database has other stores.
/// </para>
/// <para>
/// The store commits each value before the row does. A store with a lower value is therefore an older copy.
/// It takes a new identity, so that the row of the original misses its heartbeats.
/// </para>
/// </remarks>
internal sealed partial class StoreRegistry(
    OutboxDatabase database,
    StoreRecords records,
    IServiceProvider services
)
{
    public const int MissedHeartbeatsMax = 4;

    private const string IdPrefix = "store-";
    private const string List = "SELECT [Id], [Token], [Result] FROM [] WHERE [Id] LIKE @0";
    private const string Advance = "UPDATE [] SET [Token] = @0 WHERE [Id] = @1 AND [Token] < @2";

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(5);
    private static readonly PartitionId Home = new(PartitionId.MetadataApp, 0);
    private static readonly WorkKind Missing = new(
        "missing_store",
        "Finding the data folder",
        "Its jobs, timers and workflows do not run, and its keys are unavailable."
    );

    private readonly Gate _gate = new(concurrency: 1, queueMax: int.MaxValue);
    private readonly string? _folder = FindLastingFolder(database.Context, services);
    private Dictionary<string, Watched> _others = [];

    /// <summary>
    /// Returns the place of a registered store, and the statement that deletes all such rows.
    /// </summary>
    public static async Task<(string? Place, string Delete)> FindAnyAsync(OutboxDatabase database)
    {
        var rows = await ListAsync(database, default);
        var delete = database.Inbox.Table.Translate("DELETE FROM [] WHERE [Id] LIKE ");
        return (rows.FirstOrDefault()?.Place, $"{delete}'{IdPrefix}%';");
    }

    public Task RunAsync(CancellationToken ct)
    {
        var loop = new BackgroundLoop(
            TimeProvider.System,
            new Backoff(HeartbeatInterval, HeartbeatInterval),
            ct
        )
        {
            Work = (
                services.GetRequiredService<BackgroundHealth>(),
                PostgresWork.HostOutbox,
                "the outbox and recording the data folder"
            ),
            While = () => _folder is not null,
            IsTransient = _ => true,
        };
        return loop.RunAsync(async () =>
        {
            await records.Node.Readiness.EnsureOpen().WaitAsync(ct);
            await CheckAsync(ct);
            return Round.Later;
        });
    }

    /// <summary>Sends a heartbeat if another store needs it, and counts those that others miss.</summary>
    public async Task CheckAsync(CancellationToken ct)
    {
        await _gate.EnterAsync(ct);
        try
        {
            Report(await UpdateAsync(hasDelivered: false, ct));
        }
        finally
        {
            _gate.Exit();
        }
    }

    /// <summary>Makes each copy of the store that lacks the deliveries so far count as older.</summary>
    public async Task RecordDeliveriesAsync(CancellationToken ct)
    {
        if (_folder is null || database.Context.HasStorage)
        {
            return;
        }

        await _gate.EnterAsync(ct);
        try
        {
            await UpdateAsync(hasDelivered: true, ct);
        }
        catch (Exception failure) when (failure is StorageException or KvWriteException)
        {
            // Deliveries continue while a cluster lacks the node with the metadata. Health reports that.
        }
        finally
        {
            _gate.Exit();
        }
    }

    // Tests discard their stores on purpose.
    private static string? FindLastingFolder(OutboxContext context, IServiceProvider services)
    {
        if (services.GetService<IConnectorReplacement>() is not null || TestHosts.IsTest(services))
        {
            return null;
        }

        return context.HasStorage
            ? context.Method
            : services.GetRequiredService<IOptions<WaverlessOptions>>().Value.DataFolder;
    }

    [LoggerMessage(
        4602,
        LogLevel.Warning,
        "The data folder {Store} is missing, so its jobs, timers and workflows do not run. {Advice}"
    )]
    private static partial void LogMissing(ILogger logger, string store, string advice);

    /// <summary>Adds or advances the row of this store. Returns the rows of the other stores.</summary>
    private async Task<List<Row>> UpdateAsync(bool hasDelivered, CancellationToken ct)
    {
        while (true)
        {
            // In this order, a commit of another node cannot make the store look older than its row.
            var rows = await ListAsync(database, ct);
            var (numbers, revision) = await records.ReadAsync(Home, StoreRecords.Registration, ct);
            var own = numbers is [] ? null : rows.Find(row => row.Id == IdOf(numbers[0]));
            var isNew = numbers is [] || own?.Counter > numbers[1];
            if (!isNew && own is not null && rows.Count == 1 && !hasDelivered)
            {
                return [];
            }

            var id = isNew ? StoreRecords.NewId() : numbers[0];
            var counter = isNew ? 1 : numbers[1] + 1;
            if (await TryStoreAsync(id, counter, revision, ct))
            {
                await WriteRowAsync(IdOf(id), counter, exists: !isNew && own is not null, ct);
                return rows.FindAll(row => row.Id != IdOf(id));
            }
        }
    }

    private static string IdOf(long id) => $"{IdPrefix}{id:x16}";

    private static Task<List<Row>> ListAsync(OutboxDatabase database, CancellationToken ct) =>
        database.ReadAsync(
            on =>
                database.Inbox.Table.QueryAsync(
                    on,
                    List,
                    [$"{IdPrefix}%"],
                    row => new Row(
                        row.GetString(0),
                        row.GetInt64(1),
                        Encoding.UTF8.GetString((byte[])row.GetValue(2))
                    ),
                    ct
                ),
            ct
        );

    /// <summary>Returns false if another node has changed the record.</summary>
    private async Task<bool> TryStoreAsync(
        long id,
        long counter,
        ulong revision,
        CancellationToken ct
    )
    {
        var commit = new Commit();
        StoreRecords.Require(commit, StoreRecords.Registration, revision);
        StoreRecords.Put(commit, StoreRecords.Registration, id, counter);
        return await records.CommitAsync(Home, commit, ct);
    }

    // The store id 0 distinguishes these rows from the results of runs.
    private Task WriteRowAsync(string id, long counter, bool exists, CancellationToken ct)
    {
        var place = Encoding.UTF8.GetBytes($"'{_folder}' on {Environment.MachineName}");
        return database.WriteAsync(
            on =>
                exists
                    ? database.Inbox.Table.ExecuteAsync(
                        on,
                        Advance,
                        [
                            [counter, id, counter],
                        ],
                        ct
                    )
                    : database.Inbox.InsertAsync(
                        on,
                        new(Store: 0, new(Home.App, "store"), Tenant: ""),
                        [new(id, counter)],
                        place
                    ),
            ct
        );
    }

    private void Report(List<Row> rows)
    {
        var health = records.Node.Health;
        var before = _others;
        _others = rows.ToDictionary(
            row => row.Id,
            row =>
                before.GetValueOrDefault(row.Id) is { } known && known.Counter == row.Counter
                    ? known with
                    {
                        Missed = known.Missed + 1,
                    }
                    : new Watched(row.Counter, Missed: 0)
        );
        foreach (
            var id in before.Keys.Where(id =>
                _others.GetValueOrDefault(id) is null or { Missed: 0 }
            )
        )
        {
            health.Clear(Missing, id);
        }

        foreach (var row in rows.Where(row => _others[row.Id].Missed == MissedHeartbeatsMax))
        {
            var advice = AdviceFor(row);
            health.GiveUp(Missing, row.Id, advice);
            LogMissing(records.Node.Parts.Loggers.CreateLogger<StoreRegistry>(), row.Id, advice);
        }
    }

    private string AdviceFor(Row row) =>
        $"The database was used with {row.Place}, but no running host has the latest state of that "
        + "folder. Start its host with UseDbContextOutbox. UseDbContextStorage keeps all new work in the "
        + "database. If the folder is lost or no longer needed, run: "
        + database.Inbox.Table.Translate("DELETE FROM [] WHERE [Id] = ")
        + $"'{row.Id}';";

    private sealed record Row(string Id, long Counter, string Place);

    /// <summary>The counter of another store, and the number of checks that have seen it again.</summary>
    private sealed record Watched(long Counter, long Missed);
}
