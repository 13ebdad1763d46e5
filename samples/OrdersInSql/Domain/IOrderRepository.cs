namespace OrdersInSql.Domain;

/// <summary>Changes the shop's data in the transaction of the caller.</summary>
public interface IOrderRepository
{
    Task<bool> ExistsAsync(string id);

    Task AddAsync(Order order);

    Task AddAsync(Mail mail);

    /// <summary>Reduces the stock of an item. Throws if too little is left.</summary>
    Task TakeStockAsync(string item, int count);
}
