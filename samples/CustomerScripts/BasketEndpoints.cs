using System.Text.Json;
using Waverless.Invocations;
using Waverless.Scripts;

namespace CustomerScripts;

/// <summary>Prices a basket. If the rule fails, the customer pays the list price.</summary>
internal static class BasketEndpoints
{
    private static readonly IResult InvalidBasket = Results.Problem(
        "A basket needs a customer's name of up to 40 characters, and 1 to 99 of each chosen product.",
        statusCode: StatusCodes.Status400BadRequest
    );

    /// <summary>Calls the deployed rule, which commits its writes.</summary>
    public static async Task<IResult> OrderAsync(
        Basket basket,
        Tenant tenant,
        IFunctionInvoker functions,
        CancellationToken ct
    )
    {
        if (basket.Subtotal(tenant) is not { } subtotal)
        {
            return InvalidBasket;
        }

        try
        {
            var discount = await functions.CallAsync<Discount>(
                $"{tenant.App}/{Draft.Function}",
                basket,
                ct
            );
            return Results.Ok(Apply(subtotal, discount));
        }
        catch (InvocationRefusedException failure)
        {
            return Results.Ok(new Receipt(subtotal, Failure: failure.Message));
        }
    }

    /// <summary>Runs a draft on the tenant's real keys, and commits nothing.</summary>
    public static async Task<IResult> TryAsync(
        Trial trial,
        Tenant tenant,
        IScripts scripts,
        CancellationToken ct
    )
    {
        if (trial.Basket.Subtotal(tenant) is not { } subtotal)
        {
            return InvalidBasket;
        }

        var json = JsonSerializer.Serialize(trial.Basket, JsonSerializerOptions.Web);
        var run = await scripts.TryAsync(
            tenant.App,
            trial.Draft.ToScript(tenant),
            Draft.Function,
            json,
            ct: ct
        );
        if (run.Errors.Count > 0)
        {
            return Results.UnprocessableEntity(run.Errors);
        }

        var receipt = run.Error is null
            ? Apply(subtotal, ReadDiscount(run.Output))
            : new(subtotal, Failure: $"{run.Status}: {run.StackTrace ?? run.Error}");
        var writes = run.Writes.Select(write =>
            write.IsDelete ? $"Would delete {write.Key}" : $"Would set {write.Key} to {write.Text}"
        );
        return Results.Ok(
            receipt with
            {
                Log = [.. run.Logs.Select(line => line.Text), .. writes],
            }
        );
    }

    // The sandbox limits what a rule can do. Checking what it returns is up to the host.
    private static Receipt Apply(int subtotal, Discount? discount) =>
        discount is { Cents: >= 0, Reason.Length: <= 200 } && discount.Cents <= subtotal
            ? new(subtotal, discount)
            : new(
                subtotal,
                Failure: $"The rule must return whole 'cents' from 0 to {subtotal} and a short 'reason'."
            );

    private static Discount? ReadDiscount(string? json)
    {
        try
        {
            return JsonSerializer.Deserialize<Discount>(json ?? "null", JsonSerializerOptions.Web);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}

internal sealed record Basket(string Customer, Line[] Lines)
{
    /// <summary>Returns the sum of the list prices in cents. Null if the basket is invalid.</summary>
    public int? Subtotal(Tenant tenant) =>
        this is { Customer.Length: > 0 and <= 40, Lines.Length: > 0 and <= 100 }
        && Lines.All(line =>
            line is { Quantity: > 0 and < 100 } && tenant.PriceOf(line.Sku) is not null
        )
            ? Lines.Sum(line => tenant.PriceOf(line.Sku) * line.Quantity)
            : null;
}

internal sealed record Line(string Sku, int Quantity);

internal sealed record Trial(Draft Draft, Basket Basket);

internal sealed record Discount(int? Cents, string? Reason);

internal sealed record Receipt(int Subtotal, Discount? Discount = null, string? Failure = null)
{
    public int Total => Subtotal - (Discount?.Cents ?? 0);

    public IReadOnlyList<string> Log { get; init; } = [];
}
