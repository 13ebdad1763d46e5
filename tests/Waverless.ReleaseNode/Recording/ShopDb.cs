using Microsoft.EntityFrameworkCore;

namespace Waverless.ReleaseNode.Recording;

/// <summary>A row that any number of runs can add, so that a repeated run shows.</summary>
internal sealed class Row
{
    public int Id { get; set; }

    public required string Text { get; set; }
}

internal abstract class ShopDb(DbContextOptions options) : DbContext(options)
{
    public DbSet<Row> Rows => Set<Row>();
}

internal sealed class StorageDb(DbContextOptions<StorageDb> options) : ShopDb(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddWaverlessStorage();
}

internal sealed class OutboxDb(DbContextOptions<OutboxDb> options) : ShopDb(options)
{
    protected override void OnModelCreating(ModelBuilder modelBuilder) =>
        modelBuilder.AddWaverlessTables();
}
