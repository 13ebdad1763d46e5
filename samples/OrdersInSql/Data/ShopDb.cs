using Microsoft.EntityFrameworkCore;
using OrdersInSql.Domain;

namespace OrdersInSql.Data;

/// <summary>The tables of the shop.</summary>
public sealed class ShopDb(DbContextOptions<ShopDb> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();

    public DbSet<Item> Items => Set<Item>();

    public DbSet<Mail> Mails => Set<Mail>();

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        var stock = Database.IsNpgsql() ? "\"Stock\"" : "Stock";
        modelBuilder.Entity<Item>(item =>
        {
            item.ToTable(table => table.HasCheckConstraint("enough_stock", $"{stock} >= 0"));
            item.HasData(new Item("tea", 1_000_000), new Item("coffee", 1));
        });

        // UsePostgres creates its own tables.
        if (!Database.IsNpgsql())
        {
            modelBuilder.AddWaverlessStorage();
        }
    }
}
