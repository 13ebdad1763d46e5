using Microsoft.EntityFrameworkCore;

namespace Scorecard.Rows.MariaDb;

/// <summary>A table with a generated key, so that a repeated run adds a second row.</summary>
internal sealed class WorkDb(DbContextOptions<WorkDb> options) : DbContext(options)
{
    public DbSet<Note> Notes => Set<Note>();

    public static bool IsPostgres(string database) =>
        database.StartsWith("Host=", StringComparison.Ordinal);

    public static void Connect(DbContextOptionsBuilder options, string database)
    {
        if (IsPostgres(database))
        {
            options.UseNpgsql(database);
        }
        else
        {
            options.UseMySql(database, new MariaDbServerVersion("10.11"));
        }
    }

    /// <summary>Creates the tables, and returns a context that does not belong to a host.</summary>
    public static async Task<WorkDb> CreateAsync(string database)
    {
        var options = new DbContextOptionsBuilder<WorkDb>();
        Connect(options, database);
        var db = new WorkDb(options.Options);
        await db.Database.EnsureCreatedAsync();
        return db;
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        if (!Database.IsNpgsql())
        {
            modelBuilder.AddWaverlessStorage();
        }
    }
}

internal sealed record Note(string Text)
{
    public int Id { get; init; }
}
