namespace OrdersInSql.Domain;

/// <summary>An order. Row of the table <c>Orders</c>.</summary>
public sealed record Order(string Id, string Item, int Count);

/// <summary>An item in stock. Row of the table <c>Items</c>.</summary>
public sealed record Item(string Id, int Stock);

/// <summary>A mail that was sent. Row of the table <c>Mails</c>.</summary>
public sealed record Mail(string Order)
{
    public int Id { get; init; }
}
