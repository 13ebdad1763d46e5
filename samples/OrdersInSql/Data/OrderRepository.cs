using Microsoft.EntityFrameworkCore;
using OrdersInSql.Domain;

namespace OrdersInSql.Data;

internal sealed class OrderRepository(ShopDb db) : IOrderRepository
{
    public Task<bool> ExistsAsync(string id) => db.Orders.AnyAsync(order => order.Id == id);

    public Task AddAsync(Order order)
    {
        db.Orders.Add(order);
        return db.SaveChangesAsync();
    }

    public Task AddAsync(Mail mail)
    {
        db.Mails.Add(mail);
        return db.SaveChangesAsync();
    }

    public Task TakeStockAsync(string item, int count) =>
        db
            .Items.Where(one => one.Id == item)
            .ExecuteUpdateAsync(set => set.SetProperty(one => one.Stock, one => one.Stock - count));
}
