using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using MySqlConnector;
using Waverless.EntityFrameworkCore.Support;
using Waverless.Hosting;
using Waverless.OutboxNode;

[assembly: AssemblyFixture(typeof(Databases))]

namespace Waverless.EntityFrameworkCore.Support;

/// <summary>Creates empty databases. Each server starts on first use, and has only a local socket.</summary>
public sealed class Databases : IDisposable
{
    private const string MariaDb = "/usr/sbin/mariadbd";

    private readonly string _folder = Directory.CreateTempSubdirectory("wv-ef-").FullName;
    private readonly Lazy<PostgresServer> _postgres = new(() => PostgresServer.Start("fsync=off"));
    private readonly Lazy<Task<string>> _maria;
    private Process? _process;

    public Databases() => _maria = new(StartMariaDbAsync);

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
            provider == "mariadb" && !File.Exists(MariaDb),
            "MariaDB is not installed."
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
                "mariadb" => $"{await _maria.Value};Database={Path.GetFileName(path)}",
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
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        (_postgres.IsValueCreated ? _postgres.Value : null)?.Dispose();
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task<string> StartMariaDbAsync()
    {
        var data = Directory.CreateDirectory(NewPath()).FullName;
        var connection = $"Server={data}/s;User=root";
        _process = Process.Start(
            MariaDb,
            [
                "--no-defaults",
                $"--user={Environment.UserName}",
                $"--datadir={data}",
                $"--socket={data}/s",
                $"--log-error={data}/log.txt",
                "--table-open-cache=100",
                "--skip-networking",
                "--skip-grant-tables",
                "--max-connections=1000",
                "--innodb-flush-log-at-trx-commit=2",
                "--innodb-log-file-size=16M",
            ]
        );
        await Eventually.HoldsAsync(
            () => File.Exists($"{data}/s"),
            () => File.ReadAllText($"{data}/log.txt")
        );
        await using var first = new MySqlConnection(connection);
        await first.OpenAsync();
        return connection;
    }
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
