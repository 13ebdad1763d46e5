using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Hosting;
using Waverless.OutboxNode;

[assembly: AssemblyFixture(typeof(Databases))]

namespace Waverless.EntityFrameworkCore.Support;

/// <summary>Creates empty databases. Each server starts on first use, and has only a local socket.</summary>
public sealed class Databases : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("wv-ef-").FullName;

    // Each test has its own database, whose pool keeps its idle connections.
    private readonly Lazy<PostgresServer> _postgres = new(() =>
        PostgresServer.Start("fsync=off", "max_connections=1000")
    );
    private readonly Lazy<MariaDbServer> _maria = new(StartMariaDb);

    public string NewPath() => Path.Combine(_folder, $"d{Guid.NewGuid():N}");

    /// <param name="provider">
    /// sqlite, mariadb or npgsql, with the suffix +storage for a host with UseDbContextStorage, or postgres
    /// for a host with UsePostgres.
    /// </param>
    internal async Task<Database> CreateAsync(string provider)
    {
        var hasStorage = provider.EndsWith("+storage", StringComparison.Ordinal);
        provider = provider.Split('+')[0];
        Assert.SkipWhen(
            provider == "mariadb" && MariaDbServer.MissingReason is not null,
            $"{MariaDbServer.MissingReason}"
        );
        Assert.SkipWhen(
            provider is "npgsql" or "postgres" && PostgresServer.MissingReason is not null,
            $"{PostgresServer.MissingReason}"
        );
        var path = NewPath();
        var database = new Database(
            provider,
            provider switch
            {
                "sqlite" => $"Data Source={path}",
                "mariadb" => $"{_maria.Value.ConnectionString};Database={Path.GetFileName(path)}",
                _ => $"{_postgres.Value.ConnectionString};Database={Path.GetFileName(path)}",
            }
        )
        {
            HasStorage = hasStorage,
        };
        await using var db = database.Open();
        await db.Database.EnsureCreatedAsync();
        return database;
    }

    public void Dispose()
    {
        (_maria.IsValueCreated ? _maria.Value : null)?.Dispose();
        (_postgres.IsValueCreated ? _postgres.Value : null)?.Dispose();
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }

    internal static MariaDbServer StartMariaDb() =>
        MariaDbServer.Start(
            "--max-connections=2000",
            "--table-open-cache=100",
            "--innodb-flush-log-at-trx-commit=2",
            "--innodb-log-file-size=16M"
        );
}

/// <summary>A database, as a program without Waverless sees it.</summary>
internal sealed record Database(string Provider, string Connection)
{
    public bool HasStorage { get; init; }

    /// <summary>Makes a host use this database.</summary>
    public IWaverlessBuilder Use(IWaverlessBuilder waverless)
    {
        if (Provider == "postgres")
        {
            return waverless.UsePostgres(Connection);
        }

        return HasStorage
            ? waverless.UseDbContextStorage<ShopDb>()
            : waverless.UseDbContextOutbox<ShopDb>();
    }

    public DbContextOptionsBuilder Connect(DbContextOptionsBuilder options) =>
        ShopDb.Connect(options, Provider, Connection);

    public ShopDb Open() =>
        new((DbContextOptions<ShopDb>)Connect(new DbContextOptionsBuilder<ShopDb>()).Options);

    public async Task<string[]> ReadAsync()
    {
        await using var db = Open();
        return await db.Notes.OrderBy(note => note.Id).Select(note => note.Text).ToArrayAsync();
    }

    /// <summary>Counts the rows of a table of Waverless, except those that record the stores.</summary>
    public async Task<int> CountAsync(string table)
    {
        await using var db = Open();
        return await db.Set<Dictionary<string, object>>(table)
            .CountAsync(row => (long)row["Store"] != 0);
    }

    /// <summary>Waits for the notes and for empty tables of Waverless, and then checks the notes.</summary>
    public async Task ExpectAsync(params string[] notes)
    {
        await Eventually.ReadAsync(ReadAsync, found => found.Length >= notes.Length);
        await Eventually.HoldsAsync(async () =>
            await CountAsync("WaverlessOutbox") + await CountAsync("WaverlessInbox") == 0
        );
        Assert.Equal(notes.Order(), (await ReadAsync()).Order());
    }
}
