namespace CustomerScripts;

/// <summary>A merchant with its own products and pricing rule.</summary>
/// <param name="Id">Name with which the merchant signs in.</param>
/// <param name="Name">Name that the page shows.</param>
/// <param name="FirstRule">File in the folder <c>rules</c> that is deployed at the start.</param>
/// <param name="TimeoutSeconds">Time limit of one call, which depends on the merchant's plan.</param>
/// <param name="Products">The merchant's price list.</param>
internal sealed record Tenant(
    string Id,
    string Name,
    string FirstRule,
    int TimeoutSeconds,
    Product[] Products
)
{
    public static IReadOnlyList<Tenant> All { get; } =
    [
        new(
            "bakery",
            "Corner Bakery",
            "loyalty.js",
            10,
            [
                new("bun", "Cinnamon bun", 320),
                new("loaf", "Sourdough loaf", 540),
                new("gift", "Gift box", 1500),
            ]
        ),
        new(
            "florist",
            "Wild Flowers",
            "bulk.cs",
            10,
            [
                new("rose", "Red rose", 250),
                new("fern", "Potted fern", 1200),
                new("gift", "Gift basket", 3900),
            ]
        ),
        new(
            "garage",
            "Runaway Garage",
            "runaway.js",
            1,
            [
                new("tire", "Winter tire", 8900),
                new("oil", "Oil change", 6500),
                new("gift", "Gift card", 5000),
            ]
        ),
    ];

    /// <summary>The app of the rule. The prefix keeps tenants from replacing the host's own apps.</summary>
    public string App => $"rules-{Id}";

    public static Tenant OfApp(string app) => All.Single(tenant => tenant.App == app);

    /// <summary>Supplies an endpoint's parameter from the signed-in user, never from the request.</summary>
    public static ValueTask<Tenant?> BindAsync(HttpContext http) =>
        new(All.SingleOrDefault(tenant => tenant.Id == http.User.Identity?.Name));

    /// <summary>Returns a price in cents. Null if the tenant does not sell the product.</summary>
    public int? PriceOf(string sku) => Array.Find(Products, product => product.Sku == sku)?.Cents;
}

internal sealed record Product(string Sku, string Name, int Cents);
