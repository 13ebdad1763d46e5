namespace OrdersInSql.Domain;

/// <summary>Changes the shop's data in the transaction of the caller.</summary>
public interface IOrderRepository
{
    Task<bool> ExistsAsync(string id);

    void Add(Order order);

    void Add(Mail mail);

    /// <summary>Reduces the stock of an item. Throws if too little is left.</summary>
    Task TakeStockAsync(string item, int count);
}
