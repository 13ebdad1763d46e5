using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace Waverless.Storage.Postgres.EntityFramework;

/// <summary>Event ids of the errors that Entity Framework Core logs.</summary>
internal static class EfLogId
{
    public const int SaveFailed = 10000;
    public const int QueryFailed = 10100;
    public const int ConnectionFailed = 20004;
    public const int CommandFailed = 20102;
    public const int TransactionFailed = 20205;
}

internal enum Weight
{
    Light,
    Heavy,
}

internal sealed record Label(string City, int Floor);

internal sealed record Parcel(int Id, Weight Weight, Label Label);

/// <summary>A context with a PostgreSQL enum and a <c>jsonb</c> column.</summary>
internal sealed class ParcelDb(DbContextOptions<ParcelDb> options) : DbContext(options)
{
    public const string Tables = """
        CREATE TYPE weight AS ENUM ('light', 'heavy');
        CREATE TABLE "Parcels" ("Id" integer PRIMARY KEY, "Weight" weight, "Label" jsonb);
        """;

    public DbSet<Parcel> Parcels => Set<Parcel>();

    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.Entity<Parcel>().Property(parcel => parcel.Label).HasColumnType("jsonb");
}

internal sealed record OwnSettings(string ConnectionString, bool Retries);

/// <summary>A context that configures itself.</summary>
internal sealed class OwnDb(DbContextOptions<OwnDb> options, OwnSettings settings)
    : DbContext(options)
{
    protected override void OnConfiguring(DbContextOptionsBuilder optionsBuilder) =>
        optionsBuilder.UseNpgsql(
            settings.ConnectionString,
            npgsql =>
            {
                if (settings.Retries)
                {
                    npgsql.EnableRetryOnFailure();
                }
            }
        );
}

internal sealed class BareDb : DbContext;

internal sealed record Repository(DbContext Db);

internal sealed class SaveCounter : SaveChangesInterceptor
{
    public int Saves { get; private set; }

    public override ValueTask<int> SavedChangesAsync(
        SaveChangesCompletedEventData eventData,
        int result,
        CancellationToken cancellationToken = default
    )
    {
        Saves++;
        return new(result);
    }
}
