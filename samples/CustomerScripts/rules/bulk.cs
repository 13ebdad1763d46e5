public record Basket(string Customer, Line[] Lines);

public record Line(string Sku, int Quantity);

public record Discount(int Cents, string Reason);

public static class Rules
{
    // Every fifth item of a kind is free. Amounts are cents.
    public static async Task<Discount> Discount(Basket basket, ScriptContext context)
    {
        var cents = 0;
        foreach (var line in basket.Lines.Where(line => line.Quantity >= 5))
        {
            cents += line.Quantity / 5 * await context.Grants.PricesAsync(line.Sku);
        }

        var key = $"saved_{basket.Customer}";
        var saved = await context.Store.GetAsync<long>(key) + cents;
        await context.Store.SetAsync(key, saved);
        return new(cents, $"Five for four. Saved so far: €{saved / 100m:0.00}");
    }
}
